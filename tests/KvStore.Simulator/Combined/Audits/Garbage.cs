using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Node;
using KvStore.Simulator.Objects;
using KvStore.Storage;

namespace KvStore.Simulator.Combined.Audits;

/// <summary>
/// Finds what a node's engine holds of available buckets besides live data. A key is live if any of its siblings is, so it may
/// have dead siblings and expired fields.
/// </summary>
internal static class Garbage
{
    /// <summary>The first and last area with the data of available buckets (docs/internals/formats/node-data.md).</summary>
    private const byte StateArea = 0x10, LastIndexArea = 0x18;

    public static IEnumerable<string> HintsOf(KvNode node)
    {
        using var hints = node.Disk.Store.NewIterator(new IterateOptions { Prefix = DataKeys.Hints(), FillCache = false });
        for (hints.SeekToFirst(); hints.Valid; hints.Next())
            yield return DataKeys.TryReadHint(hints.Key, out var hint) ? $"a hint: {hint}" : "an unreadable hint";
    }

    /// <param name="node">The node.</param>
    /// <param name="time">Values that have expired by this time are garbage, in milliseconds since 1970.</param>
    public static IEnumerable<string> In(KvNode node, long time)
    {
        var owned = node.Ring.PartitionsOf(node.Settings.Id, node.Ring.Replicas).ToHashSet();
        foreach (var hint in HintsOf(node)) yield return hint;
        foreach (var (key, value) in StoredObjects.Records(node))
        {
            if (key is not [1, var high, var low, (>= StateArea and <= LastIndexArea) or DataKeys.LeafArea, ..])
                continue;
            var partition = new PartitionId((high << 8) | low);
            var garbage = owned.Contains(partition) ? Describe(node, partition, key, value, time) : Foreign(key, value);
            if (garbage is not null) yield return $"{garbage} in {partition}";
        }
    }

    private static string Foreign(byte[] key, byte[] value) =>
        DataKeys.TryReadState(key, out _, out var name) && SiblingSetCodec.TryRead(value, out var state)
            ? $"a copy without being a primary: {name} {state}"
            : $"a record without being a primary: {Convert.ToHexString(key)}";

    private static string? Describe(KvNode node, PartitionId partition, byte[] key, byte[] value, long time)
    {
        if (DataKeys.TryReadState(key, out _, out var name)) return DescribeState(node, name, value, time);
        if (DataKeys.TryReadStagingMark(key, out name)) return $"the mark of a fetch: {name}";
        if (DataKeys.TryReadName(key, out name, out _) && IsAbsent(name)) return $"an orphaned name: {name}";
        if (LeafIndex.TryRead(key, out name) && IsAbsent(name)) return $"an orphaned entry of a leaf: {name}";
        var isDue = DataKeys.TryReadDue(key, out var due) && due.Second * 1000 <= time;
        return isDue && IsAbsent(due.Key) ? $"an orphaned due entry: {due}" : null;

        bool IsAbsent(BucketKey indexed) => node.Disk.Store.Get(DataKeys.State(partition, indexed)) is null;
    }

    private static string? DescribeState(KvNode node, BucketKey name, byte[] value, long time)
    {
        if (!SiblingSetCodec.TryRead(value, out var state)) return $"an unreadable state: {name}";
        if (TransactionKeys.Contains(name)) return $"the record of a transaction: {Convert.ToHexString(name.Key.Span)} {state}";
        if (node.Ring.Buckets.Find(name.Bucket) is null) return $"a key without a bucket: {name}";
        if (state.IsEmpty || state.IsDeadAt(0)) return $"a tombstone: {name} {state}";
        return state.IsDeadAt(time) ? $"an expired value: {name} {state}" : null;
    }
}
