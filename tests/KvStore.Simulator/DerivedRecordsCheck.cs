using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Simulator;

/// <summary>
/// Checks the records that a replica trusts instead of reading its states: the name and leaf indexes, and the saved hash tree.
/// </summary>
internal static class DerivedRecordsCheck
{
    public static List<string> Check(SimulatedCluster cluster)
    {
        var violations = new List<string>();
        for (var node = 0; node < cluster.Count; node++)
        {
            if (cluster.Ring(node) is not { } ring) continue;
            var store = cluster.Node(node)!.Disk.Store;
            foreach (var partition in ring.Partitions)
                violations.AddRange(Check(store, ring, partition).Select(found => $"{found}, in {partition} on node {node}"));
        }
        return violations;
    }

    private static List<string> Check(LsmStore store, Ring ring, PartitionId partition)
    {
        var violations = new List<string>();
        var indexMark = store.Get(DataKeys.NameIndexMark(partition));
        var saved = SavedTree.Read(store, partition, store.Get(DataKeys.Tree(partition)), out _);
        if (indexMark is null && saved is null) return violations;

        var tree = new HashTree(saved?.Tree.Depth ?? 1);
        using var states = store.NewIterator(new IterateOptions { Prefix = DataKeys.States(partition), FillCache = false });
        for (states.SeekToFirst(); states.Valid; states.Next())
        {
            if (!DataKeys.TryReadState(states.Key, out _, out var name)) continue;
            if (!SiblingSetCodec.TryRead(states.Value.ToArray(), out var state)) continue;
            tree.Update(Token.Of(name), before: 0, state.Hash);
            if (indexMark is not null && CheckName(store, ring, partition, name, state) is { } wrong) violations.Add(wrong);
            if (indexMark is [_] && !store.Contains(LeafIndex.Entry(partition, name)))
                violations.Add($"unrepairable: the leaf index lacks {name}");
        }
        if (saved is not null && !SavedTree.BytesOf(saved.Tree).AsSpan().SequenceEqual(SavedTree.BytesOf(tree)))
            violations.Add($"wrong tree: the saved tree of {saved.Tree.Keys} keys is not that of the {tree.Keys} stored ones");
        return violations;
    }

    private static string? CheckName(LsmStore store, Ring ring, PartitionId partition, BucketKey name, SiblingSet state)
    {
        var token = ring.Buckets.Find(name.Bucket)?.TokenOf(name.Key);
        if (token is null || ring.PartitionOf(token.Value) != partition) return null;
        if (store.Get(DataKeys.Name(partition, name, token.Value)) is not { } value)
            return $"unlisted: the name index lacks {name}";
        var entry = NameEntry.Read(value);
        return entry == default || entry == NameEntry.Of(state) ? null : $"mislisted: the name index has {entry} for {name}";
    }
}
