using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.AntiEntropy;

/// <summary>A partition that this node stores, and another primary of that partition.</summary>
internal readonly record struct ExchangePair(PartitionId Partition, NodeId Peer) : IComparable<ExchangePair>
{
    /// <summary>Whether both copies serve reads, which a new primary does only once it is filled.</summary>
    public bool IsServing(Ring ring, NodeId self)
    {
        var primaries = ring.PreferenceList(Partition, ring.Replicas).Primaries;
        return primaries.Contains(self) && primaries.Contains(Peer);
    }

    public int CompareTo(ExchangePair other)
    {
        var byPartition = Partition.CompareTo(other.Partition);
        return byPartition != 0 ? byPartition : Peer.CompareTo(other.Peer);
    }

    public static bool operator <(ExchangePair a, ExchangePair b) => a.CompareTo(b) < 0;

    public static bool operator >(ExchangePair a, ExchangePair b) => a.CompareTo(b) > 0;

    public static bool operator <=(ExchangePair a, ExchangePair b) => a.CompareTo(b) <= 0;

    public static bool operator >=(ExchangePair a, ExchangePair b) => a.CompareTo(b) >= 0;
}
