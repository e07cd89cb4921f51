using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Transfer;
using KvStore.Transfer.Comparing;
using KvStore.Transfer.Exporting;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>Decides whether an export to a server continues or begins, checks both sides, and prepares its folder.</summary>
internal sealed class ServerExportSetup(VerbContext context, ServerTransfer options, KvClient client)
{
    /// <param name="folder">The work folder.</param>
    /// <param name="start">Where a new export begins.</param>
    /// <param name="overwrites">Whether a new export may replace keys that Redis has.</param>
    /// <returns>The start is that of the buckets without a stored position.</returns>
    public async Task<(ServerExportState State, List<BucketDefinition> Buckets, FeedStart Start)> Prepare(
        WorkFolder folder, FeedStart start, bool overwrites)
    {
        using var server = Connect();
        var cluster = $"{(await client.GetRingAsync()).Cluster}";
        var saved = folder.Load<ServerExportState>(options.Restarts ? ResumeMode.Restart : ResumeMode.Resume, "the export");

        // The keys that --from now has skipped would otherwise stay missing.
        var beginsAgain = overwrites && start == FeedStart.Snapshot && saved is { Start: FeedStart.Now, FinishedAt: null };
        try
        {
            if (!beginsAgain && (saved is not null || options.Mode == ServerTransferMode.Finish))
                return ObstacleTo(saved, cluster) is { } obstacle
                    ? throw new TransferAbortedException(obstacle)
                    : (saved!, await BucketsOf(saved!.Mapping), FeedStart.Snapshot);

            var mapping = options.Rules.Mapping;
            var state = new ServerExportState(cluster, mapping, ServerIdentity.Of(server, cluster), start);
            var buckets = await BucketsOf(mapping);
            if (start == FeedStart.Snapshot && !overwrites) RefuseUsedServer(server, mapping);
            folder.Save(state);
            return (state, buckets, start);
        }
        catch (Exception problem) when (problem is RedisException or TransferAbortedException)
        {
            throw new CliException(ExitCode.Failed, $"{problem.Message} Nothing was written.");
        }
    }

    /// <summary>Returns the selected buckets that have a feed. A database needs none while it is empty on both sides.</summary>
    /// <exception cref="TransferAbortedException">A bucket that may have keys has no feed.</exception>
    public async Task<List<BucketDefinition>> BucketsOf(KeyMapping mapping)
    {
        using var server = Connect();
        var catalogue = (await client.RequireRing(isFresh: true, context.Cancelled)).Buckets;
        var needed = mapping.BucketsOf(server.DatabasesOf(server.ReadLayout())).ToList();
        var databases = catalogue.Definitions.Concat(catalogue.Implicit).Select(bucket => FileRow.DatabaseOf(bucket.Name));
        var selected = needed.Union(mapping.BucketsOf(databases.OfType<int>()))
            .Select(name => catalogue.Find(name) ?? throw new TransferAbortedException($"There is no bucket '{name}'."))
            .ToLookup(static bucket => bucket.Feed is not null);
        var contents = selected[false].Any() ? await BucketContents.OfAll(context) : [];
        var lacking = selected[false].FirstOrDefault(
            bucket => needed.Contains(bucket.Name) || contents.GetValueOrDefault(bucket.Name.Value)?.Keys is not 0);
        if (lacking is null) return [.. selected[true]];
        throw new TransferAbortedException(
            $"Bucket '{lacking.Name}' has no change feed. Turn it on with kv bucket change {lacking.Name} --changes 7d.");
    }

    /// <summary>The buckets are checked again at the end, when an earlier connection may long be closed.</summary>
    private RedisSource Connect() => new(options.Server, context.Cancelled);

    /// <summary>Returns the reason why an earlier export cannot be continued, or null.</summary>
    private string? ObstacleTo(ServerExportState? saved, string cluster)
    {
        if (saved is null) return $"No export to {options.Server} has begun. Give the same URL and --work as with --follow.";
        if (saved.FinishedAt is { } time)
            return $"This export was finished at {time:u}, and clients may have written to Redis since. "
                + "To overwrite their keys with a new export, add --restart.";
        return saved.Cluster != cluster
            ? $"The export in {options.Folder} is from another cluster. Name another folder with --work, or add --restart."
            : options.MismatchOf(saved.Mapping);
    }

    private void RefuseUsedServer(RedisSource server, KeyMapping mapping)
    {
        var keys = new RedisKeys(server, server.ReadLayout()).List(mapping.Takes).SelectMany(static page => page);
        if (keys.Any(key => mapping.BucketOf(key) is not null))
            throw new TransferAbortedException(
                $"{options.Server} has keys. Add --overwrite to replace them, and to delete those that the cluster lacks. "
                + "If both sides are equal, as after an import, add --from now.");
    }
}
