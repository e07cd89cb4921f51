using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator;

/// <summary>Finds the reservations that the primaries still store.</summary>
internal static class ReservationsLeft
{
    /// <summary>A commit is acknowledged by a quorum, so the last primary may store it a moment later.</summary>
    public static async Task<IEnumerable<string>> Check(World world, SimulatedCluster cluster)
    {
        await world.Delay(TimeSpan.FromSeconds(1));
        return In(cluster);
    }

    public static IEnumerable<string> In(SimulatedCluster cluster) =>
        from index in Enumerable.Range(0, cluster.Count)
        let ring = cluster.Ring(index)
        where ring is not null
        let node = cluster.Node(index)!
        from partition in ring.PartitionsOf(node.Settings.Id, ring.Replicas)
        from stored in StoredReservations.In(node.Disk.Store, partition)
        where Reservation.In(stored.State).Count > 0
        select $"n{index + 1} still has the reservation {stored.Record} in {partition}";
}
