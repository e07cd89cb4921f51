using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Membership;

namespace KvStore.Node.Clocks;

/// <summary>
/// The node's time together with the <see cref="MajorityTime"/> of one partition. It is read several times for each request, so
/// the majority is computed again only when the ring or a reading has changed. Owned by one actor.
/// </summary>
internal sealed class PartitionClock(NodeClock clock, CurrentRing current, Peers peers, PartitionId partition)
{
    private Func<NodeId, bool>? _willReport;
    private ClusterTime? _cluster;
    private Ring? _ring;
    private MajorityTime _majority;
    private long _computedAt;

    public ReplicaTime Now => At(clock.Read());

    public ReplicaTime At(in ClockReading reading)
    {
        var ring = current.Value!;
        var now = reading.Elapsed.Ticks / TimeSpan.TicksPerMillisecond;
        // Without a peer's reading the result also depends on the connections.
        if (_majority.Reached is null || !ReferenceEquals(reading.Cluster, _cluster) || !ReferenceEquals(ring, _ring))
            Compute(reading.Cluster, ring, now);
        return new ReplicaTime(reading.Elapsed, reading.Now) { Majority = _majority.After(now - _computedAt) };
    }

    private void Compute(ClusterTime cluster, Ring ring, long now)
    {
        _majority = cluster.MajorityOf(
            ring.PreferenceList(partition, ring.Replicas).Primaries, peers.Self, _willReport ??= peers.IsLinkUsable, now);
        _cluster = cluster;
        _ring = ring;
        _computedAt = now;
    }
}
