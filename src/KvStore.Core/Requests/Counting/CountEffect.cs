using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Counting;

/// <summary>An action that a <see cref="CountOperation"/> requests from its driver. A closed set.</summary>
internal abstract record CountEffect
{
    private CountEffect()
    {
    }

    /// <summary>Request this primary's count, then call OnAnswer with the poll number.</summary>
    public sealed record SendCount(long Poll, NodeId Node, PartitionId Partition, RingEpoch Epoch) : CountEffect;

    /// <summary>The final result.</summary>
    /// <param name="Sum">The totals of all partitions except the open ones.</param>
    /// <param name="Open">The partitions whose primaries disagree, or of which too few replied.</param>
    /// <param name="HasQuorums">Whether R primaries of every partition replied. Only then is a key that none of them has also
    /// invisible to reads.</param>
    public sealed record Reply(KeyTotals Sum, ImmutableArray<PartitionId> Open, bool HasQuorums) : CountEffect
    {
        /// <summary>The partitions that were counted, and have no key.</summary>
        public ImmutableArray<PartitionId> Empty { get; init; } = [];
    }
}
