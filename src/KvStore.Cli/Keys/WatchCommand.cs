using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.Transfer;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Cli.Keys;

/// <summary>kv watch: prints the changes of a key or a prefix, through the .NET client.</summary>
internal sealed class WatchCommand
{
    private readonly KeyNameArguments _name = new();
    private readonly Option<bool> _prefix = new("--prefix")
    {
        Description = "watch all keys that begin with KEY; '' watches the whole bucket",
    };
    private readonly Option<int?> _count = new("--count") { Description = "stop after this many changes" };

    public static Command Create()
    {
        var watch = new WatchCommand();
        return HttpVerb.Create(
            "watch", "Print the changes of a key or a prefix until interrupted.", watch.Run,
            [.. watch._name.All, watch._prefix, watch._count]);
    }

    private static void Print(KeyChange change, bool asJson)
    {
        var kind = change.Kind == KeyChangeKind.LookAgain ? "look-again" : change.Kind.ToString().ToLowerInvariant();
        var key = new PrintedKey(change.Key);
        if (asJson) Json.Write(new { schema = 1, @event = kind, key = key.Text, hex = key.Hex });
        else Console.WriteLine(change.Key.IsNone ? kind : $"{kind} {key}");
    }

    private async Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var name = _name.Bytes(parsed);
        var isPrefix = parsed.GetValue(_prefix);
        var left = parsed.GetValue(_count);
        if (left < 1) throw BulkOptions.Wrong("--count must be at least 1.");
        if (name.Length > Key.MaxLength || (name.Length == 0 && !isPrefix))
            throw BulkOptions.Wrong($"A key has 1 to {Key.MaxLength} bytes, and only a prefix may be empty.");
        var bucket = RequestOptions.BucketOf(_name, parsed);
        await using var client = await DataAccess.Connect(context, KvClientOptions.Default.RequestTimeout);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.Cancelled);
        var changes = isPrefix
            ? client.WatchPrefixAsync(name, bucket, ended.Token)
            : client.WatchAsync(Key.Create(name), bucket, ended.Token);
        try
        {
            await await Task.WhenAny(PrintAll(), OutputReader.UntilGone(ended.Token));
        }
        catch (KvException refused)
        {
            throw new CliException(ExitCode.Failed, refused.Message);
        }
        catch (OperationCanceledException) when (context.Cancelled.IsCancellationRequested)
        {
            // An interrupt is the usual way to end a watch.
        }
        finally
        {
            await ended.CancelAsync();
        }
        return ExitCode.Done;

        async Task PrintAll()
        {
            await foreach (var change in changes)
            {
                Print(change, context.WantsJson);
                if (change.Kind != KeyChangeKind.LookAgain && --left == 0) return;
            }
        }
    }
}
