using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Simulator;

/// <summary>Checks that a name index that is marked as complete has an entry for every key of its partition.</summary>
internal static class NameIndexCheck
{
    public static List<string> Check(SimulatedCluster cluster)
    {
        var violations = new List<string>();
        for (var node = 0; node < cluster.Count; node++)
        {
            if (cluster.Ring(node) is not { } ring) continue;
            var store = cluster.Node(node)!.Disk.Store;
            using var at = store.NewIterator(new IterateOptions { FillCache = false });
            for (at.SeekToFirst(); at.Valid; at.Next())
            {
                if (DataKeys.TryReadState(at.Key, out var partition, out var name) && ring.Buckets.Find(name.Bucket) is { } bucket
                    && ring.PartitionOf(bucket.TokenOf(name.Key)) == partition
                    && store.Get(DataKeys.NameIndexMark(partition)) is not null
                    && store.Get(DataKeys.Name(partition, name, bucket.TokenOf(name.Key))) is null)
                    violations.Add($"unlisted: the name index of {partition} on node {node} lacks {name}");
            }
        }
        return violations;
    }
}
