using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Data;
using KvStore.Node;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>Finds the reservations and the decisions that the primaries still store.</summary>
internal static class ReservationsLeft
{
    /// <summary>A commit is acknowledged by a quorum, so the last primary may store it a moment later.</summary>
    public static async Task<IEnumerable<string>> Check(World world, SimulatedCluster cluster)
    {
        await world.Delay(TimeSpan.FromSeconds(1));
        return In(cluster);
    }

    public static IEnumerable<string> In(SimulatedCluster cluster) =>
        from copy in Copies(cluster)
        from reservation in In(copy.Node, copy.Partition)
        select $"n{copy.Index + 1} has a reservation in {copy.Partition}: {reservation}";

    public static IEnumerable<string> DecisionsIn(SimulatedCluster cluster) =>
        from copy in Copies(cluster)
        where LogCheck.LogOf(copy.Node, copy.Partition).Scan(RowKeys.Decisions).Any()
        select $"n{copy.Index + 1} has decisions in {copy.Partition}";

    private static IEnumerable<object> In(KvNode node, PartitionId partition) =>
    [
        .. StoredReservations.PartsIn(node.Disk.Store, partition),
        .. StrongReservation.In(LogCheck.LogOf(node, partition)),
    ];

    private static IEnumerable<(int Index, KvNode Node, PartitionId Partition)> Copies(SimulatedCluster cluster) =>
        from index in Enumerable.Range(0, cluster.Count)
        let ring = cluster.Ring(index)
        where ring is not null
        let node = cluster.Node(index)!
        from partition in ring.PartitionsOf(node.Settings.Id, ring.Replicas)
        select (index, node, partition);
}
