using System.CommandLine;
using Akka.Actor;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Nodes;
using KvStore.Transfer;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Capacity;

/// <summary>
/// Checks before the first write that a restore or an import fits the size limits of its buckets and the disks of the nodes. It
/// refuses what cannot fit, and warns of what may not. It changes nothing. Not thread-safe.
/// </summary>
internal sealed class CapacityCheck(VerbContext context)
{
    private const string SkipName = "--skip-space-check";

    /// <summary>Bounds the memory for the hashes of a bucket's keys.</summary>
    private const int MaxComparedKeys = 4_000_000;

    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(30);

    private readonly List<string> _warnings = [];
    private readonly Dictionary<BucketName, long?> _newBytes = [];
    private Dictionary<string, BucketContents> _contents = [];

    public static Option<bool> SkipOption() =>
        new(SkipName) { Description = "begin even if the data seems to exceed a bucket's limit or a node's disk" };

    /// <summary>Prints the warnings, and returns them.</summary>
    /// <exception cref="CliException">The data does not fit.</exception>
    public async Task<IReadOnlyList<string>> Run(IReadOnlyList<BucketLoad> loads)
    {
        var (node, status) = await context.Cluster.AnyNode(context.Cancelled);
        node.Dispose();
        return await Run(loads, status);
    }

    /// <summary>Like the other overload, given a node's status.</summary>
    public async Task<IReadOnlyList<string>> Run(IReadOnlyList<BucketLoad> loads, NodeStatus status)
    {
        var limited = loads.Where(load => load.Bucket is { MaxBytes: > 0 } && load.Volume.Bytes > 0).ToList();
        var mayFillDisk = DiskDemand.Of(status, loads, load => load.Volume.Bytes) is { Fits: false };
        if (limited.Count == 0 && !mayFillDisk) return [];

        _contents = await BucketContents.OfAll(context);
        foreach (var load in limited) await CheckLimit(load, load.Bucket!);
        if (mayFillDisk) await CheckDisks(status, loads);
        foreach (var warning in _warnings) HttpVerb.Remark($"warning: {warning}");
        return _warnings;
    }

    private static CliException Refusal(string what, string advice) =>
        new(ExitCode.Failed, $"{what}; nothing was changed. {advice} {SkipName} begins anyway.");

    private long BytesThere(BucketLoad load) => _contents.GetValueOrDefault(load.Name.Value)?.Bytes ?? 0;

    private async Task CheckDisks(NodeStatus status, IReadOnlyList<BucketLoad> loads)
    {
        var growths = new Dictionary<BucketName, Growth>();
        foreach (var load in loads) growths[load.Name] = await GrowthOf(load);
        var least = DiskDemand.Of(status, loads, load => growths[load.Name].Least)!;
        var most = DiskDemand.Of(status, loads, load => growths[load.Name].Most)!;
        var free = $"node {least.Node} has {ByteSize.Text(least.FreeBytes)} free";
        if (!least.FitsCompressed)
            throw Refusal(
                $"each node needs at least {ByteSize.Text(least.CompressedBytes)} of disk space, and {free}",
                "Free space there, or add nodes.");
        if (!least.Fits)
            _warnings.Add(
                $"each node gets about {ByteSize.Text(least.PlainBytes)}, and {free}. That fits only if it compresses.");
        else if (!most.Fits)
            _warnings.Add(
                $"each node gets up to {ByteSize.Text(most.PlainBytes)}, and {free}. That fits only if it compresses, or "
                + "overwrites data that is compacted in time.");
    }

    private async Task<Growth> GrowthOf(BucketLoad load)
    {
        var there = load.IsAllNew ? 0 : BytesThere(load);
        var all = load.Volume.Bytes;
        var hasOnlyKeys = load.Name != TableBucket.Name && load.ReadKeys is not null;
        var added = there > 0 && hasOnlyKeys ? await BytesOfNewKeys(load) : null;

        // Values may also be larger than those that they replace, and these take space until they are compacted.
        var least = Math.Max(added ?? 0, all - there);
        var most = added is null || load.Replaces ? all : least;
        var room = load.Bucket is { Evicts: true, MaxBytes: > 0 } cache ? Math.Max(0, cache.MaxBytes - there) : long.MaxValue;
        return new Growth(Math.Min(least, room), most);
    }

    private async Task CheckLimit(BucketLoad load, BucketDefinition bucket)
    {
        var there = BytesThere(load);
        var incoming = load.ReadKeys?.Invoke().Sum(key => key.Bytes) ?? load.Volume.Bytes;
        var most = load.ReadKeys is null ? incoming : there + incoming;
        if (incoming == 0 || most <= bucket.MaxBytes) return;

        var limit = $"its limit is {ByteSize.Text(bucket.MaxBytes)}";
        if (bucket.Evicts)
        {
            _warnings.Add($"bucket '{bucket.Name}' would hold up to {ByteSize.Text(most)}, and {limit}. It will evict keys.");
            return;
        }
        var expected = most == incoming ? most : await SizeAfter(load, there, incoming);
        if (expected > bucket.MaxBytes)
            throw Refusal(
                $"bucket '{bucket.Name}' would hold about {ByteSize.Text(expected.Value)}, and {limit}",
                $"Raise it with kv bucket change {bucket.Name} --max-bytes SIZE, or use another bucket.");
        if (expected is null)
            _warnings.Add($"bucket '{bucket.Name}' would hold up to {ByteSize.Text(most)}, and {limit}. It may refuse keys.");
    }

    /// <summary>Assumes that a key keeps its size when it is overwritten. Returns null if the size is unknown.</summary>
    private async Task<long?> SizeAfter(BucketLoad load, long there, long incoming)
    {
        if (load.Replaces && incoming > load.Bucket!.MaxBytes) return incoming;
        return there + await BytesOfNewKeys(load);
    }

    /// <summary>Returns the size of the keys that the bucket lacks, or null if that is unknown.</summary>
    private async Task<long?> BytesOfNewKeys(BucketLoad load)
    {
        if (_newBytes.TryGetValue(load.Name, out var known)) return known;
        var existing = await HashesOfKeys(load.Name);
        _newBytes[load.Name] = existing is null
            ? null
            : load.ReadKeys!().Where(key => !existing.Contains(StableHash.Of(key.Key.Span))).Sum(key => key.Bytes);
        return _newBytes[load.Name];
    }

    /// <summary>Returns null if the bucket has too many keys, or they cannot be listed.</summary>
    private async Task<HashSet<ulong>?> HashesOfKeys(BucketName bucket)
    {
        if (_contents[bucket.Value].Keys > MaxComparedKeys) return null;
        try
        {
            await using var client = await DataAccess.Connect(context, ClusterReader.RequestTimeout);
            var reader = new ClusterReader(client, new RetryPolicy(ListingTimeout, context.Cancelled), context.Cancelled);
            var hashes = new HashSet<ulong>();
            await foreach (var key in reader.Keys(bucket, ScanPosition.Start)) hashes.Add(StableHash.Of(key.Span));
            return hashes;
        }
        catch (Exception problem) when (problem is CliException or TransferAbortedException or AskTimeoutException)
        {
            // A restore needs only the HTTP port, so it may have no access to the remoting port.
            return null;
        }
    }

    /// <summary>The bytes that a load is sure to add to the disks, and those that it may write.</summary>
    private sealed record Growth(long Least, long Most);
}
