using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Counting;

/// <summary>To the coordinator: counts a bucket's keys. The reply is <see cref="KeysCounted"/>.</summary>
internal sealed record CountKeys(BucketName Bucket, bool IsEstimate, IReadOnlySet<PartitionId>? Among = null) : ILocalMessage
{
    /// <summary>Whether to count <see cref="KeysCounted.Rows"/> too.</summary>
    public bool WithRows { get; init; }

    /// <summary>Whether it runs even on a busy node, because a size limit depends on it.</summary>
    public bool IsUrgent { get; init; }

    /// <summary>If set, the members whose primaries must all reply: <see cref="CountOperation.NeedsEveryPrimary"/>.</summary>
    public IReadOnlySet<NodeId>? RequiredMembers { get; init; }
}

/// <summary>The totals of all partitions except those in <c>Open</c>, whose keys must be counted by listing them.</summary>
internal sealed record KeysCounted(KeyTotals Sum, ImmutableArray<PartitionId> Open) : ILocalMessage
{
    /// <summary>
    /// The databases in which no replying primary has a key. Empty unless R primaries of each partition replied.
    /// </summary>
    public DatabaseSet Vacant { get; init; }

    /// <summary>The partitions that were counted, and have no key.</summary>
    public ImmutableArray<PartitionId> Empty { get; init; } = [];

    /// <summary>The items, events and snapshots, which only a strong bucket has.</summary>
    public RowCounts Rows { get; init; }

    public static KeysCounted Nothing(int partitionCount) =>
        new(default, [.. Enumerable.Range(0, partitionCount).Select(p => new PartitionId(p))]);
}
