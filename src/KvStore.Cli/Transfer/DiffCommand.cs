using System.CommandLine;
using System.Diagnostics;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Placement;
using KvStore.Transfer;
using KvStore.Transfer.Comparing;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>kv diff: compares a Redis server or cluster with KvStore, and copies the keys that differ if asked to.</summary>
internal sealed class DiffCommand
{
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(60);

    private readonly Argument<string> _url = new("url") { Description = $"the server, as {RedisOptions.UrlForm}" };
    private readonly SelectionOptions _selection = new();
    private readonly RedisOptions _redis = new();
    private readonly Option<string?> _into = new("--into") { Description = "the bucket that has the keys of the database" };
    private readonly Option<bool> _repair = new("--repair")
    {
        Description = "copy the keys that differ to KvStore, and delete those that only KvStore has",
    };
    private readonly Option<bool> _skip = new("--skip-refused")
    {
        Description = "report keys of unsupported types or over a limit, but do not count them as differences",
    };
    private readonly Option<bool> _yes = Confirmation.YesOption();
    private bool _isWriting;

    private Symbol[] All => [_url, _repair, .. _selection.All, _into, .. _redis.All, _skip, _yes];

    public static Command Create()
    {
        var diff = new DiffCommand();
        return HttpVerb.Create(
            "diff", "Compare the keys of a Redis server or cluster with those of KvStore, and repair them.", diff.Run, diff.All);
    }

    private async Task<int> Run(VerbContext context)
    {
        var parsed = context.Parsed;
        var server = _redis.AddressOf(parsed, parsed.GetValue(_url)!);
        var mapping = _redis.MappingOf(parsed, server, _selection.Read(parsed), parsed.GetValue(_into));
        _isWriting = false;
        try
        {
            using var source = new RedisSource(server, context.Cancelled);
            return await Compare(context, source, mapping);
        }
        catch (Exception problem) when (TransferAbortedException.ReasonOf(problem) is { } reason)
        {
            throw _isWriting
                ? new CliException(ExitCode.Unknown, $"the repair is not finished. {reason} Run the command again.")
                : new CliException(ExitCode.Failed, $"the keys were not compared. {reason} Nothing was changed.");
        }
    }

    private async Task<int> Compare(VerbContext context, RedisSource source, KeyMapping mapping)
    {
        var clock = Stopwatch.StartNew();
        var repairs = context.Parsed.GetValue(_repair);
        var layout = source.ReadLayout();
        await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
        var ring = await client.GetRingAsync();
        var buckets = await BucketsOf(context, ring, mapping, source.DatabasesOf(layout), repairs);
        var output = new DiffOutput(context.WantsJson, context.Parsed.GetValue(_skip));
        using var progress = new ProgressLine();
        using var comparison = new Comparison(
            new RedisKeys(source, layout), client, ring, mapping, new RetryPolicy(RetryFor, context.Cancelled), context.Cancelled)
        {
            Report = output.Add, Progress = progress,
        };
        var wasMigrating = source.IsMigrating(layout);
        await comparison.Scan(buckets);

        // A scan misses the keys that move to a shard that it has passed.
        if (wasMigrating || source.IsMigrating(layout) || !layout.HasSameOwners(source.ReadLayout()))
            throw new TransferAbortedException("Slots of the Redis cluster are moving. Wait until that has ended.");
        if (repairs) await Repair(context, comparison);
        else await comparison.Confirm();
        return output.Finish(comparison, clock.Elapsed);
    }

    /// <summary>Includes the databases that only the cluster has keys in.</summary>
    private static async Task<List<BucketDefinition>> BucketsOf(
        VerbContext context, Ring ring, KeyMapping mapping, IEnumerable<int> databases, bool repairs)
    {
        var empty = await BucketContents.EmptyDatabases(context);
        var stored = ring.Buckets.Definitions.Concat(ring.Buckets.Implicit).Select(static bucket => bucket.Name)
            .Where(name => !empty.Contains(name)).Select(FileRow.DatabaseOf).OfType<int>();
        var names = mapping.BucketsOf(databases.Union(stored)).ToList();
        var account = await OwnAccount.ForData(context);
        if (repairs && account.Rights.Role != Role.Admin)
            throw new TransferAbortedException("A repair needs the role admin. Use another account.");
        if (!account.Rights.Keys.IsAll || !names.TrueForAll(account.MayRead))
            throw new TransferAbortedException($"Account {account.Name} may not read all keys. Use another account.");
        return names.ConvertAll(
            name => repairs ? TargetBuckets.ToWrite(ring.Buckets, name) : TargetBuckets.ToRead(ring.Buckets, name));
    }

    private async Task Repair(VerbContext context, Comparison comparison)
    {
        if (comparison.IsSourceShrunk && !_redis.AcceptsLoss(context.Parsed))
            throw new TransferAbortedException($"Redis has less than a tenth of the keys of KvStore. {SourceLoss.Advice}");
        var (replaced, deleted) = Confirmation.IsNeeded(context.Parsed, _yes) ? comparison.CountLosses() : (0, 0);
        if (replaced + deleted > 0)
        {
            HttpVerb.Remark($"This overwrites {ProgressLine.Count(replaced, "key")} of KvStore, and deletes {deleted:N0}.");
            await Confirmation.Require(context.Cancelled);
        }
        _isWriting = true;
        await comparison.Repair();
    }
}
