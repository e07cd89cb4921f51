using System.CommandLine;
using System.Text;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Cli.Transfer;
using KvStore.Client;
using KvStore.Client.Typed;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Cli.Keys;

/// <summary>kv keys: lists the keys of a bucket, through the .NET client.</summary>
internal sealed class KeysCommand
{
    private const int MaxLimit = 100_000;

    private readonly Argument<string> _prefix = new("prefix")
    {
        Description = "list only the keys that begin with this text",
        DefaultValueFactory = _ => "",
    };
    private readonly Option<string?> _bucket = new("--bucket") { Description = "the bucket (default: default)" };
    private readonly Option<int?> _limit = new("--limit") { Description = "stop after this many keys, and print a cursor" };
    private readonly Option<string?> _cursor = new("--cursor") { Description = "continue after the keys of an earlier --limit" };

    public static Command Create()
    {
        var keys = new KeysCommand();
        return HttpVerb.Create(
            "keys", "List the keys of a bucket, in no particular order.", keys.Run,
            keys._prefix, keys._bucket, keys._limit, keys._cursor);
    }

    private static void Print(Key key, bool asJson)
    {
        OutputReader.Require();
        var shown = new PrintedKey(key);
        if (asJson) Json.Write(new { schema = 1, key = shown.Text, hex = shown.Hex });
        else Console.WriteLine(shown);
    }

    private async Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var limit = parsed.GetValue(_limit);
        if (limit is < 1 or > MaxLimit) throw BulkOptions.Wrong($"--limit must be 1 to {MaxLimit}.");
        Token? after = parsed.GetValue(_cursor) is not { } given ? null
            : PrefixListing.TryParseCursor(given, out var last) ? last
            : throw BulkOptions.Wrong($"'{given}' is not a cursor that kv keys has printed.");
        var bucket = RequestOptions.BucketOf(_bucket, parsed) ?? BucketName.Default;
        await using var client = await DataAccess.Connect(context, KvClientOptions.Default.RequestTimeout);
        var listing = new PrefixListing(new BucketKeys(client, bucket), Encoding.UTF8.GetBytes(parsed.GetValue(_prefix)!));
        try
        {
            if (await client.FindBucket(bucket, context.Cancelled) is null)
                throw new KvException(
                    $"there is no bucket '{bucket}' that this account may use. {Installation.Kv} bucket list shows the buckets.");
            if (limit is { } count) await PrintPage(context, listing, after, count);
            else
                await foreach (var key in listing.After(after, context.Cancelled)) Print(key, context.WantsJson);
        }
        catch (KvException failure)
        {
            throw new CliException(ExitCode.Failed, failure.Message);
        }
        return ExitCode.Done;
    }

    private static async Task PrintPage(VerbContext context, PrefixListing listing, Token? after, int limit)
    {
        var (keys, cursor) = await listing.Page(after, limit, context.Cancelled);
        foreach (var key in keys) Print(key, context.WantsJson);
        if (cursor is null) return;
        if (context.WantsJson) Json.Write(new { schema = 1, cursor });
        else HttpVerb.Remark($"more keys follow. To list them, repeat the command with --cursor {cursor}");
    }
}
