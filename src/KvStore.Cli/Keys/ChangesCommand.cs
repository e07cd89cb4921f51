using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.Transfer;
using KvStore.Client;
using KvStore.Client.Feeds;
using KvStore.Core.Changes;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Changes;
using KvStore.Transfer.Following;

namespace KvStore.Cli.Keys;

/// <summary>kv changes: prints a bucket's change feed as JSON lines, through the .NET client.</summary>
internal sealed class ChangesCommand
{
    private static readonly TimeSpan CommitEvery = TimeSpan.FromSeconds(1);

    private readonly Argument<string> _bucket = new("bucket") { Description = "a bucket that has a change feed" };
    private readonly Option<string?> _name = new("--name")
    {
        Description = "keep the position in the cluster under this name, and continue from it",
    };
    private readonly FeedStartOption _from = new("where to begin without a stored position (default: snapshot)");
    private readonly Option<bool> _untilCurrent = new("--until-current") { Description = "stop when there are no more changes" };
    private readonly Option<bool> _remove = new("--remove") { Description = "remove the position of --name, and print nothing" };

    public static Command Create()
    {
        var changes = new ChangesCommand();
        return HttpVerb.Create(
            "changes", "Print a bucket's keys and then their changes, as JSON lines.", changes.Run,
            changes._bucket, changes._name, changes._from.Option, changes._untilCurrent, changes._remove);
    }

    private static void Print(FeedPage page, Stream output)
    {
        foreach (var item in page.Items)
        {
            output.Write(JsonSerializer.SerializeToUtf8Bytes(ChangeEvent.Of(item), ApiJson.Options));
            output.Write("\n"u8);
        }
        output.Flush();

        // .NET ignores a broken pipe, and the position must not pass events that nobody has received.
        OutputReader.Require();
    }

    private static async Task Follow(FeedReader reader, bool isNamed, bool stopsWhenCurrent, CancellationToken cancelled)
    {
        await using var output = new BufferedStream(Console.OpenStandardOutput(), 1 << 16);
        long? committedAt = null;
        while (true)
        {
            var page = await reader.Next(cancelled);
            Print(page, output);
            var isLast = stopsWhenCurrent && page.IsCurrent;
            var isDue = isLast || committedAt is not { } last || Stopwatch.GetElapsedTime(last) >= CommitEvery;
            if (isNamed && isDue)
            {
                await reader.Commit(page.Position, cancelled);
                committedAt = Stopwatch.GetTimestamp();
            }
            if (isLast) return;
        }
    }

    private async Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var bucket = BulkOptions.BucketOf(parsed.GetValue(_bucket)!);
        var name = parsed.GetValue(_name);
        var removes = parsed.GetValue(_remove);
        var stopsWhenCurrent = parsed.GetValue(_untilCurrent);
        if (name is not null && FeedRequest.ProblemOfReader(name) is { } problem) throw BulkOptions.Wrong(problem);
        if (removes && name is null) throw BulkOptions.Wrong("--remove needs --name.");
        await using var client = await DataAccess.Connect(context, KvClientOptions.Default.RequestTimeout);
        var outages = new Outages(HttpVerb.Remark);
        var reader = new FeedReader(client, bucket, new FeedOptions { Reader = name, Start = _from.Read(parsed) })
        {
            OnOutage = reason => outages.Set(bucket, reason),
        };
        try
        {
            await (removes
                ? reader.Remove(context.Cancelled)
                : Follow(reader, isNamed: name is not null, stopsWhenCurrent, context.Cancelled));
        }
        catch (KvException refused)
        {
            throw new CliException(ExitCode.Failed, refused.Message);
        }
        catch (OperationCanceledException) when (context.Cancelled.IsCancellationRequested && !stopsWhenCurrent && !removes)
        {
            // An interrupt is the usual way to end it.
        }
        return ExitCode.Done;
    }
}
