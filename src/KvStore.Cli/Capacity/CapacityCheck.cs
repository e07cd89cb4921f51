using System.CommandLine;
using Akka.Actor;
using KvStore.Cli.Backups;
using KvStore.Cli.Commands;
using KvStore.Cli.Exports;
using KvStore.Cli.Nodes;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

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
    private Dictionary<string, BucketContents> _contents = [];

    public static Option<bool> SkipOption() =>
        new(SkipName) { Description = "begin even if the data seems to exceed a bucket's limit or a node's disk" };

    /// <summary>Prints the warnings, and returns them.</summary>
    /// <exception cref="CliException">The data does not fit.</exception>
    public async Task<IReadOnlyList<string>> Run(IReadOnlyList<BucketLoad> loads)
    {
        var (node, status) = await context.Cluster.AnyNode(context.Cancelled);
        node.Dispose();
        var limited = loads.Where(load => load.Bucket is { MaxBytes: > 0 } && load.Volume.Bytes > 0).ToList();
        var mayFillDisk = DiskDemand.Of(status, loads, _ => 0) is { Fits: false };
        if (limited.Count == 0 && !mayFillDisk) return [];

        _contents = await BucketContents.OfAll(context);
        foreach (var load in limited) await CheckLimit(load, load.Bucket!);
        if (DiskDemand.Of(status, loads, BytesThere) is { Fits: false } demand) ReportShortage(demand);
        foreach (var warning in _warnings) HttpVerb.Remark($"warning: {warning}");
        return _warnings;
    }

    private static CliException Refusal(string what, string advice) =>
        new(ExitCode.Failed, $"{what}; nothing was changed. {advice} {SkipName} begins anyway.");

    private long BytesThere(BucketLoad load) => _contents.GetValueOrDefault(load.Name.Value)?.Bytes ?? 0;

    private void ReportShortage(DiskDemand demand)
    {
        var free = $"node {demand.Node} has {ByteSize.Text(demand.FreeBytes)} free";
        if (!demand.FitsCompressed)
            throw Refusal(
                $"each node needs at least {ByteSize.Text(demand.CompressedBytes)} of disk space, and {free}",
                "Free space there, or add nodes.");
        _warnings.Add($"each node gets about {ByteSize.Text(demand.PlainBytes)}, and {free}. That fits only if it compresses.");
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
        if (await HashesOfKeys(load.Name) is not { } existing) return null;
        return there + load.ReadKeys!().Where(key => !existing.Contains(StableHash.Of(key.Key.Span))).Sum(key => key.Bytes);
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
}
