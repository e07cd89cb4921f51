using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Computes the first ring of a cluster, and the plans for ring changes. Pure and deterministic; its results take effect only
/// through the ring log.
/// <para>Invariants: (1) each member owns its share by weight, rounded down or up; (2) a plan moves no more partitions than that
/// requires; (3) each partition has min(N, nodes) distinct replicas in every epoch of the change. With sites,
/// <see cref="SiteClaim"/> determines the shares and the moves.</para>
/// </summary>
internal static class RingPlanner
{
    /// <summary>
    /// Returns the first ring of a cluster: balanced, with no moves, at the lowest cluster version that its buckets allow.
    /// </summary>
    /// <param name="cluster">The cluster's id.</param>
    /// <param name="members">The members, in any order.</param>
    /// <param name="partitionCount">Q: a power of two, 64 to 4,096; it cannot be changed later.</param>
    /// <param name="replicas">The largest N that a bucket of the cluster may have.</param>
    /// <param name="buckets">The initial buckets; null for only the default bucket.</param>
    /// <exception cref="ArgumentException">The arguments do not form a valid ring.</exception>
    public static Ring Create(
        ClusterId cluster,
        IEnumerable<RingMember> members,
        int partitionCount = Ring.DefaultPartitions,
        int replicas = 3,
        BucketCatalogue? buckets = null)
    {
        ImmutableArray<RingMember> sorted = [.. members.OrderBy(member => member.Id)];
        RingShape.CheckMembers(sorted);
        RingShape.CheckPartitionCount(partitionCount);
        var owners = Balance([.. new NodeId[partitionCount]], sorted, replicas);
        return new Ring(cluster, RingEpoch.First, replicas, sorted, owners, buckets: buckets);
    }

    /// <summary>Returns the first ring of a cluster with sites, given the one without.</summary>
    public static Ring FoundWithSites(Ring first, ImmutableArray<string> sites) => first
        .With(first.Epoch, first.Members, SiteClaim.Claim([.. new NodeId[first.PartitionCount]], first.Members, first.Replicas))
        .WithSites(sites);

    /// <summary>Plans the changes.</summary>
    /// <param name="ring">The current ring. While it changes, only lost members can be removed.</param>
    /// <param name="changes">The requested changes; at most one per node.</param>
    /// <param name="partitionBytes">An estimate of each partition's size, or null.</param>
    /// <param name="plan">The plan; null when refused.</param>
    /// <param name="isReachable">Selects the members that are up; null if all are, except the lost ones.</param>
    /// <returns>Null on success, or the reason for a refusal.</returns>
    public static RingRefusal? Plan(
        Ring ring, IReadOnlyList<RingChange> changes, IReadOnlyList<long>? partitionBytes, out RingPlan? plan,
        Func<NodeId, bool>? isReachable = null)
    {
        if (PlanMoves(ring, changes, partitionBytes, out plan) is { } refusal)
            return refusal;
        if (MissingQuorum.Of(plan!, isReachable) is not { } quorum)
            return null;
        var warning = $"Confirmed writes may be lost: {quorum.Description}.";
        plan = plan! with { MissingQuorum = quorum, Warnings = plan.Warnings.Add(warning) };
        return null;
    }

    private static RingRefusal? PlanMoves(
        Ring ring, IReadOnlyList<RingChange> changes, IReadOnlyList<long>? partitionBytes, out RingPlan? plan)
    {
        plan = null;
        if (Refuse(ring, changes) is { } refusal)
            return refusal;
        if (ring.IsChanging)
            return InterruptedChange.Plan(ring, [.. changes], out plan);
        ImmutableArray<RingMember> members = [.. MembersAfter(ring, changes).OrderBy(member => member.Id)];
        if (!members.Any(member => member.Stays) || members.Length > Ring.MaxMembers)
            return RingRefusal.ImpossibleSize;
        var moving = WithMoves(ring.With(ring.Epoch.Next(), members, ring.Owners), PrimariesAfter(ring, changes, members));
        if (ring.HasSites && !SiteRules.SpansSites(moving, moving.NextOwners))
            return RingRefusal.OneSite;
        var next = LostMembers.WithRewinds(ring, moving);
        var moves = MovesOf(next, partitionBytes);
        plan = new RingPlan(ring, [.. changes], next, moves, Warnings(next, moves));
        return null;
    }

    private static RingRefusal? Refuse(Ring ring, IReadOnlyList<RingChange> changes)
    {
        if (ring.IsChanging && (changes.Count == 0 || changes.Any(change => !IsAllowedDuringChange(ring, change))))
            return RingRefusal.ChangeInProgress;
        if (changes.Count == 0)
            return RingRefusal.NothingStaged;
        var touched = new HashSet<NodeId>();
        foreach (var change in changes)
        {
            if (RefuseOne(ring, change) is { } refusal)
                return refusal;
            if (!touched.Add(change.Node) || (change is RingChange.Replace replace && !touched.Add(replace.Member.Id)))
                return RingRefusal.Overlapping;
        }

        return null;
    }

    /// <summary>During a ring change, the only further change is to declare a member lost.</summary>
    internal static bool IsAllowedDuringChange(Ring ring, RingChange change) =>
        change is RingChange.Remove && !ring.IsLost(change.Node);

    /// <summary>Validates a single change against the ring. Returns the reason for a refusal, or null.</summary>
    internal static RingRefusal? RefuseOne(Ring ring, RingChange change)
    {
        var (joining, clusterVersion) = change switch
        {
            RingChange.Join join => (join.Member, join.Level),
            RingChange.Replace replace => (replace.Member, replace.Level),
            _ => ((RingMember?)null, ring.Level),
        };
        if (joining is not null && ring.Contains(joining.Id))
            return RingRefusal.AlreadyMember;
        if (joining is not null && ring.Removed.Contains(joining.Id))
            return RingRefusal.WasRemoved;
        if (clusterVersion < ring.Level)
            return RingRefusal.TooOld;
        if (joining is not null && !SiteRules.Admits(ring, joining))
            return RingRefusal.UnknownSite;
        return change is not RingChange.Join && !ring.Contains(change.Node) ? RingRefusal.NotMember : null;
    }

    private static List<RingMember> MembersAfter(Ring ring, IReadOnlyList<RingChange> changes)
    {
        var members = ring.Members.ToDictionary(member => member.Id);
        foreach (var change in changes)
        {
            if (change is not RingChange.Join)
            {
                var status = change is RingChange.Leave ? RingMemberStatus.Leaving : RingMemberStatus.Removing;
                members[change.Node] = members[change.Node] with { Status = status };
            }

            if (change is RingChange.Join join)
                members.Add(join.Member.Id, join.Member with { Status = RingMemberStatus.Joining });
            if (change is RingChange.Replace replace)
            {
                var weight = members[replace.Lost].Weight;
                members.Add(replace.Member.Id, replace.Member with { Weight = weight, Status = RingMemberStatus.Joining });
            }
        }

        return [.. members.Values];
    }

    private static ImmutableArray<NodeId> PrimariesAfter(
        Ring ring, IReadOnlyList<RingChange> changes, ImmutableArray<RingMember> members)
    {
        var replaced = changes.OfType<RingChange.Replace>().ToDictionary(change => change.Lost, change => change.Member.Id);
        ImmutableArray<NodeId> owners = [.. ring.Owners.Select(owner => replaced.GetValueOrDefault(owner, owner))];
        return replaced.Count == changes.Count ? owners : Balance(ring, owners, members);
    }

    /// <summary>
    /// Returns owners that give each staying member its share. <see cref="NodeId.None"/> marks an unowned partition.
    /// </summary>
    internal static ImmutableArray<NodeId> Balance(
        ImmutableArray<NodeId> owners, ImmutableArray<RingMember> members, int replicas)
    {
        var owned = owners.Where(owner => !owner.IsNone).CountBy(owner => owner).ToDictionary();
        var shares = RingShares.Of([.. members.Where(member => member.Stays)], owners.Length, owned);
        return RingClaim.Claim(owners, members, replicas, shares);
    }

    /// <summary>Balances within each site, if the ring has sites.</summary>
    internal static ImmutableArray<NodeId> Balance(
        Ring ring, ImmutableArray<NodeId> owners, ImmutableArray<RingMember> members) =>
        ring.HasSites ? SiteClaim.Claim(owners, members, ring.Replicas) : Balance(owners, members, ring.Replicas);

    /// <summary>Adds the moves that give each staying member its share. The epoch stays the same.</summary>
    internal static Ring Rebalance(Ring ring) => WithMoves(ring, Balance(ring, ring.Owners, ring.Members));

    /// <summary>Adds the next owners, with every move waiting. The epoch stays the same.</summary>
    internal static Ring WithMoves(Ring ring, ImmutableArray<NodeId> nextOwners) =>
        WithMissingMoves(ring.With(ring.Epoch, ring.Members, ring.Owners, nextOwners));

    /// <summary>Marks as waiting each partition that must move, and has no phase yet. The epoch stays the same.</summary>
    internal static Ring WithMissingMoves(Ring ring)
    {
        var phases = ring.Partitions.Select(partition =>
            ring.PhaseOf(partition) == MovePhase.None && PartitionMove.Of(ring, partition) is not null
                ? MovePhase.Waiting
                : ring.PhaseOf(partition));
        return ring.With(ring.Epoch, ring.Members, ring.Owners, ring.NextOwners, [.. phases]);
    }

    /// <summary>
    /// Returns all moves of a changing ring, interleaved by receiver so that the receivers can fill in parallel.
    /// </summary>
    internal static ImmutableArray<PartitionMove> MovesOf(Ring ring, IReadOnlyList<long>? partitionBytes)
    {
        var rotations = new Dictionary<NodeId, int>();
        var moves = new List<(PartitionMove Move, int Rotation)>();
        foreach (var partition in ring.Partitions)
        {
            if (ring.PhaseOf(partition) == MovePhase.None
                || PartitionMove.Of(ring, partition, partitionBytes?[partition.Value] ?? 0) is not { } move)
                continue;
            var rotation = 0;
            foreach (var receiver in move.Fills.Select(fill => fill.Receiver))
                rotation = Math.Max(rotation, rotations[receiver] = rotations.GetValueOrDefault(receiver) + 1);
            moves.Add((move, rotation));
        }

        return [.. moves.OrderBy(entry => entry.Rotation).ThenBy(entry => entry.Move.Partition).Select(entry => entry.Move)];
    }

    internal static ImmutableArray<string> Warnings(Ring ring, ImmutableArray<PartitionMove> moves)
    {
        var staying = ring.Members.Where(member => member.Stays).ToList();
        var warnings = ImmutableArray.CreateBuilder<string>();
        if (staying.Count < ring.Replicas)
            warnings.Add(FewerCopies(ring.Replicas, ring.Buckets.Find(BucketName.Default)!.Quorum.Among(staying.Count)));
        var racks = staying.Select(member => member.Rack).Distinct().Count();
        warnings.AddRange(SiteRules.Warnings(ring));
        if (racks > 1 && racks < ring.Replicas)
            warnings.Add($"There are {racks} racks for {ring.Replicas} copies. Some racks will have more than one copy.");
        var atRisk = moves.Where(move => move.IsAtRisk).DistinctBy(move => move.Partition).Count();
        if (atRisk > 0)
            warnings.Add($"{atRisk} partitions have lost so many copies that confirmed writes may be lost.");
        if (atRisk > 0 || ring.Buckets.HasStrong)
            warnings.AddRange(DisasterRecovery.ConsequencesOfRewind(ring));
        return warnings.DrainToImmutable();
    }

    private static string FewerCopies(int replicas, Quorum quorum) => quorum.N == 1
        ? $"With 1 node there is 1 copy of each key, not {replicas}. If that node loses its disk, the data is gone."
        : $"With {quorum.N} nodes there are {quorum.N} copies of each key, not {replicas}. "
            + $"A read of the default bucket needs {quorum.R} of them, a write {quorum.W}.";
}
