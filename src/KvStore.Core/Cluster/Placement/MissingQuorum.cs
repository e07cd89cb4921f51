using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Missing members that could have acknowledged a write among themselves. They may be running behind a network partition, and a
/// sloppy quorum counts any node, so the other primaries need not have that write. Immutable.
/// </summary>
/// <param name="Bucket">A bucket in which they form a write quorum.</param>
/// <param name="Members">The missing members.</param>
internal sealed record MissingQuorum(BucketName Bucket, ImmutableArray<NodeId> Members)
{
    /// <summary>A sentence without its final period.</summary>
    public string Description => Members is [var only]
        ? $"node {only.Short()} could have acknowledged writes to bucket '{Bucket}' by itself"
        : $"nodes {string.Join(", ", Members.Select(node => node.Short()))} could have acknowledged writes to bucket "
            + $"'{Bucket}' among themselves";

    /// <summary>
    /// Returns a write quorum that includes a member that a plan declares lost, or null. Unreachable members count although they
    /// stay, or else the holders of a write could be removed one after another.
    /// </summary>
    public static MissingQuorum? Of(RingPlan plan, Func<NodeId, bool>? isReachable) => Find(
        plan.Base, node => isReachable?.Invoke(node) == false,
        [.. plan.Changes.Select(change => change.Node).Where(plan.Next.IsLost)]);

    /// <summary>Returns a write quorum of missing members that includes one of <paramref name="including"/>, or null.</summary>
    /// <param name="ring">The current ring. Its lost members are missing too.</param>
    /// <param name="isMissing">Selects the other missing members.</param>
    /// <param name="including">The members in question, which count as missing.</param>
    public static MissingQuorum? Find(Ring ring, Func<NodeId, bool> isMissing, IReadOnlyCollection<NodeId> including) =>
        Find(ring, ring.Buckets.Definitions.Where(bucket => !bucket.IsStrong), isMissing, including);

    /// <summary>
    /// Returns a write quorum of absent members in a bucket that the next ring empties or drops, or null. Until they learn of
    /// that ring, they acknowledge writes that it deletes. In a strong bucket, they must be a majority of some log.
    /// </summary>
    public static MissingQuorum? OfDeletion(Ring ring, Ring next, IReadOnlyCollection<NodeId> absent)
    {
        var deleted = ring.Buckets.Definitions.Concat(ring.Buckets.Implicit)
            .Where(bucket => next.Buckets.Find(bucket.Name)?.CreatedAt != bucket.CreatedAt);
        return Find(ring, deleted, _ => false, absent);
    }

    private static MissingQuorum? Find(
        Ring ring, IEnumerable<BucketDefinition> buckets, Func<NodeId, bool> isMissing, IReadOnlyCollection<NodeId> including)
    {
        if (including.Count == 0) return null;
        var missing = ring.Members.Select(member => member.Id)
            .Where(node => including.Contains(node) || ring.IsLost(node) || isMissing(node)).ToImmutableArray();
        var bucket = buckets.DistinctBy(WriteQuorumOf)
            .FirstOrDefault(bucket => Orders(ring).Any(order => FormQuorum(order, WriteQuorumOf(bucket).Among(order.Length))));
        return bucket is null ? null : new MissingQuorum(bucket.Name, missing);

        bool FormQuorum(ImmutableArray<NodeId> order, Quorum quorum)
        {
            var primaries = order.Take(quorum.N).Where(missing.Contains).ToList();
            var holders = quorum.Sloppy ? [.. order.Where(missing.Contains)] : primaries;
            if (holders.Count < Math.Max(quorum.W, quorum.DW) || primaries.Count < quorum.PW) return false;
            if (ring.HasSites && !SiteRules.SpansSites(ring, holders)) return false;
            return holders.Exists(including.Contains);
        }
    }

    private static Quorum WriteQuorumOf(BucketDefinition bucket) =>
        bucket.IsStrong ? Quorum.OfMajorities(bucket.Quorum.N).Strict : bucket.Quorum;

    /// <summary>
    /// Returns the orders of primaries and fallbacks in which a write can have had its quorum. Until a partition is read from its
    /// new primaries, every write has one in the old order.
    /// </summary>
    private static IEnumerable<ImmutableArray<NodeId>> Orders(Ring ring) => ring.Partitions.Select(ring.OldOrder).Concat(
        ring.Partitions.Where(one => ring.PhaseOf(one) is MovePhase.WriteBothReadNew or MovePhase.Done).Select(ring.NewOrder));
}
