using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Node;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Simulator;

/// <summary>Checks at the end of a run that each primary's maintained counts match the data on its disk.</summary>
internal static class CountCheck
{
    /// <summary>A repair may not have reached the disk yet, whereas a wrong count stays wrong.</summary>
    private const int Looks = 3;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    /// <param name="world">The simulation.</param>
    /// <param name="cluster">The nodes to check.</param>
    /// <param name="keys">Keys whose partitions are checked even if they are empty.</param>
    /// <param name="allAreComplete">Whether every primary must reply.</param>
    public static async Task<IReadOnlyList<string>> Check(
        World world, SimulatedCluster cluster, IReadOnlyList<BucketKey> keys, bool allAreComplete)
    {
        var violations = new List<string>();
        for (var look = 1; ; look++)
        {
            for (var node = 0; node < cluster.Count; node++)
            {
                if (cluster.Ring(node) is not { } ring) continue;
                foreach (var ((partition, bucket), held) in Recount(
                    cluster.Node(node)!, keys, cluster.Machine(node).Process.UtcNow))
                {
                    if (!ring.PreferenceList(partition, ring.Replicas).IsPrimary(cluster.Node(node)!.Settings.Id)
                        || bucket == TransactionKeys.Bucket)
                        continue;
                    var asked = cluster.Replicas(node).Ask<IWireMessage>(
                        new ReplicaProtocol.CountReplica(ring.Epoch, partition, bucket, IsEstimate: false),
                        Timeout.InfiniteTimeSpan);
                    var answer = await Task.WhenAny(asked, world.Delay(MaxWait)) == asked ? await asked : null;
                    if (answer is ReplicaProtocol.ReplicaCounted { Tally: var kept }
                        ? (kept.Keys, kept.Bytes) != held
                        : allAreComplete)
                        violations.Add(
                            $"miscounted: node {node} holds {held} keys and bytes of {bucket} in {partition}, and says {answer}");
                }
            }
            if (violations.Count == 0 || look == Looks) return violations;
            violations.Clear();
            await world.Delay(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Valid only for runs in which all siblings are visible.</summary>
    private static Dictionary<(PartitionId, BucketName), (long Keys, long Bytes)> Recount(
        KvNode node, IReadOnlyList<BucketKey> keys, DateTimeOffset now)
    {
        var counts = new Dictionary<(PartitionId, BucketName), (long Keys, long Bytes)>();
        foreach (var key in keys) counts[(node.Ring.PreferenceList(key, 1).Partition, key.Bucket)] = default;
        using var at = node.Disk.Store.NewIterator(new IterateOptions { FillCache = false });
        for (at.SeekToFirst(); at.Valid; at.Next())
        {
            if (!DataKeys.TryReadState(at.Key, out var partition, out var name)
                || !SiblingSetCodec.TryRead(at.Value.ToArray(), out var set))
                continue;
            var values = set.IsDeadAt(now.ToUnixTimeMilliseconds()) ? [] : BytesOf(set);
            var sum = counts.GetValueOrDefault((partition, name.Bucket));
            counts[(partition, name.Bucket)] = values.Length == 0
                ? sum
                : (sum.Keys + 1, sum.Bytes + name.Key.Length + values.Sum());
        }
        return counts;
    }

    private static int[] BytesOf(SiblingSet set) => ObjectView.HeadOf(set) is null
        ? [.. ObjectView.Flatten(set).Siblings.ToArray().Where(sibling => !sibling.IsTombstone)
            .Select(sibling => sibling.Value.Length)]
        : [(int)set.Cells.Bytes];
}
