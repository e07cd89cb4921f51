using System.Collections.Immutable;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Core.Placement;

/// <summary>
/// Computes the successors of a ring, each at the next epoch. Pure: a result takes effect only when the ring log decides it.
/// </summary>
internal static class RingSteps
{
    /// <summary>Advances some partitions to their next phase.</summary>
    /// <exception cref="InvariantViolationException">A partition is not in the phase just before the one given.</exception>
    public static Ring Advance(Ring ring, IReadOnlyDictionary<PartitionId, MovePhase> to)
    {
        var phases = ring.Phases.ToBuilder();
        foreach (var (partition, phase) in to)
        {
            // Nodes learn of a ring at different times, and only the quorums of neighboring phases overlap. If a phase were
            // skipped, one node could write only to the primaries that another one does not read.
            Invariant.Check(phases[partition.Value] != MovePhase.None && phase == phases[partition.Value] + 1);
            phases[partition.Value] = phase;
        }

        return ring.With(ring.Epoch.Next(), ring.Members, ring.Owners, ring.NextOwners, phases.ToImmutable());
    }

    /// <summary>Whether all moves of the current change are done.</summary>
    public static bool CanSettle(Ring ring) =>
        ring.IsChanging && ring.Phases.All(phase => phase is MovePhase.None or MovePhase.Done);

    /// <summary>
    /// Ends the change: the next owners become the owners, joining members become valid, and leaving and lost members are
    /// removed. A member that was declared lost during the change may still own partitions. In that case the returned ring
    /// starts its removal, and a successor of it is still joining.
    /// </summary>
    public static Ring Settle(Ring ring)
    {
        Invariant.Check(CanSettle(ring));
        // A member is declared lost after the change has made it a next owner. It must stay until a further change has moved its
        // partitions, or they would have an owner that is no member.
        var continues = ring.NextOwners.Any(ring.IsLost);
        var members = ring.Members
            .Where(member => member.Stays || ring.NextOwners.Contains(member.Id))
            .Select(member => member.Stays && (!continues || ring.NextOwners.Contains(member.Id))
                ? member with { Status = RingMemberStatus.Valid }
                : member);
        var settled = ring.With(ring.Epoch.Next(), [.. members], ring.NextOwners);

        // Without moves, the lost member would keep its partitions, and the change would be settled again in every epoch.
        return settled.IsChanging ? RingPlanner.Rebalance(settled) : settled;
    }

    /// <summary>
    /// Adds joining members without partitions to a planned ring, if lost members will own some when its change ends.
    /// <see cref="Settle"/> then includes them in the removal, so the number of copies never falls. The epoch stays the same.
    /// </summary>
    public static Ring WithSuccessors(Ring planned, IEnumerable<RingMember> successors)
    {
        // No removal follows this change, so the successors would become valid members that own nothing.
        if (!planned.NextOwners.Any(planned.IsLost))
            return planned;
        var members = planned.Members.AddRange(successors.Select(member => member with { Status = RingMemberStatus.Joining }));
        if (members.Length > Ring.MaxMembers)
            return planned;
        return planned.With(
            planned.Epoch, [.. members.OrderBy(one => one.Id)], planned.Owners, planned.NextOwners, planned.Phases);
    }

    /// <summary>
    /// Returns to the old owners, which have received every write. This is possible until a partition is read from its new
    /// primaries. Joining members are removed permanently, with their partial copies. Leaving members stay.
    /// </summary>
    public static RingRefusal? Cancel(Ring ring, out Ring? cancelled)
    {
        cancelled = null;

        // After a partition is done, its writes reach only the new primaries, so the old ones lack them. One phase earlier, a
        // node that has not learned of the cancellation still reads the new primaries, and would miss the writes that then reach
        // only the old ones.
        if (ring.Phases.Any(phase => phase is MovePhase.WriteBothReadNew or MovePhase.Done))
            return RingRefusal.TooLateToCancel;

        // A majority of a log's members is declared lost, and the survivor chooses new batches for their last slots. If they
        // became valid again and returned, they would be a majority with other batches in those slots.
        if (LostMembers.LogsWithoutMajority(ring).Any(partition => ring.Rewinds.Of(partition) is not null))
            return RingRefusal.TooLateToCancel;

        var members = ring.Members
            .Where(
                member => member.Status is RingMemberStatus.Valid or RingMemberStatus.Leaving || ring.Owners.Contains(member.Id))
            .Select(member => member with { Status = RingMemberStatus.Valid });
        cancelled = ring.With(ring.Epoch.Next(), [.. members], ring.Owners);
        return null;
    }

    /// <summary>
    /// Applies a bucket change, producing the same ring with another catalogue. This is allowed while partitions move, because
    /// the move coordinator repeats any proposal that it displaces. A change that deletes keys is refused then, because a move
    /// from an earlier epoch would bring the keys back. The rows of a strong bucket carry its epoch, so it can be dropped.
    /// <paramref name="vacant"/> contains the databases that were just found to have no keys.
    /// </summary>
    public static BucketRefusal? ChangeBucket(Ring ring, BucketChange change, out Ring? next, DatabaseSet vacant = default)
    {
        next = null;
        if (ring.IsChanging && ConflictsWithMoves(ring, change))
            return new BucketRefusal(
                BucketProblem.Moving, "Partitions are moving. Nothing was changed. Wait until the ring change is done.");

        // A node of the previous release would not list its writes.
        if (change.Feed.Retention > TimeSpan.Zero && !Version7.HasFeeds(ring.Level))
            return new BucketRefusal(
                BucketProblem.Invalid, "A change feed needs cluster version 7. Nothing was changed. Finish the upgrade first.");

        change = WithDefaults(ring, change);
        var refusal = ring.Buckets.Apply(change, ring.Epoch.Next(), ring.Replicas, vacant, out var buckets);
        if (refusal is not null)
            return refusal;

        // With one copy, the bucket could not keep the promise that an acknowledged write survives the loss of a site.
        if (ring.HasSites && buckets!.Find(change.Name) is { } changed && SiteRules.ProblemOf(ring, changed) is { } problem)
            return new BucketRefusal(BucketProblem.Invalid, $"{problem} Nothing was changed.");

        next = ring.Next(buckets: buckets);

        // A change only reorders a partition's primaries from A, B, C to B, A, C, so it has planned no move. A bucket with N = 1
        // is created, and A stores a key. Without a move, B would serve that bucket after the change, and lack the key. A move
        // that has begun needs no further fill, because all writes of the new bucket reach the new primaries.
        if (ring.IsChanging && PartitionMove.PrefixLengths(next).Any())
            next = RingPlanner.WithMissingMoves(next);
        return null;
    }

    /// <summary>Whether a bucket change may delete keys that a move copies.</summary>
    private static bool ConflictsWithMoves(Ring ring, BucketChange change)
    {
        // A source reads a key, the bucket is emptied, and the receiver stores the key under the new epoch. The key is back.
        if (change is BucketChange.Empty)
            return true;

        // Likewise, the key would appear in the next bucket of that name. Strong keys need no fill.
        if (change is BucketChange.Drop drop && ring.Buckets.Find(drop.Name) is not { IsStrong: true })
            return true;

        // A database that gets another policy, N or placement is emptied too.
        return !ring.Buckets.UnsettledBy(change).IsEmpty;
    }

    /// <summary>Gives a new bucket the properties that its creator has left open.</summary>
    private static BucketChange WithDefaults(Ring ring, BucketChange change)
    {
        if (change is not BucketChange.Create create)
            return change;

        // A database exists before it is created explicitly, and keeps its properties. Another placement would hide its keys.
        if (ring.Buckets.IsImplicit(create.Name))
            return change;
        if (create.Placement is null)
            create = create with { Placement = KeyPlacement.Tag };

        // The store's own buckets use no fallbacks, and accept only their fixed definitions.
        if (create.SplitBrainProtection is null && !create.Name.IsReserved)
            create = create with { SplitBrainProtection = true };
        return create;
    }

    /// <summary>Returns the ring with changed accounts in <paramref name="next"/>, or the reason for a refusal.</summary>
    internal static AccountRefusal? ChangeAccounts(Ring ring, AccountChange change, out Ring? next)
    {
        next = null;
        if (ring.Accounts.Apply(change, out var accounts) is { } refusal) return refusal;
        next = ring.Next(accounts: accounts);
        return null;
    }

    /// <summary>
    /// Returns the ring with other sites in <paramref name="next"/>, or the reason for a refusal. An empty list turns sites off.
    /// No data moves, so this is allowed during a change, unless the sources of its fills were chosen without sites.
    /// </summary>
    public static string? ChangeSites(Ring ring, ImmutableArray<string> sites, out Ring? next)
    {
        next = null;
        if (SiteRules.ProblemOf(ring, sites) is { } problem)
            return problem;

        // A fill that was planned without sites moves one of a write's two copies into the site of the other. The ring would
        // promise two sites for a write that the move leaves in one.
        if (ring.IsChanging && !ring.HasSites)
            return "Partitions are moving. Wait until that is done.";
        next = ring.Next().WithSites(sites);
        return null;
    }

    /// <summary>Changes a member's address. Ownership and any change in progress are unaffected.</summary>
    public static Ring Relocate(Ring ring, NodeId node, string address) =>
        ring.Next(members: [.. ring.Members.Select(member => member.Id == node ? member with { Address = address } : member)]);

    /// <summary>
    /// Returns the ring with the highest cluster version that every member supports. Returns null if it already has that version,
    /// or is changing.
    /// </summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="highestOf">Returns the highest cluster version that a member supports; 0 if unknown.</param>
    public static Ring? Raise(Ring ring, Func<NodeId, int> highestOf)
    {
        if (ring.IsChanging)
            return null;
        var clusterVersion = ring.Members.Min(member => highestOf(member.Id));

        // A member is unreachable or was downgraded. A lower version would admit a release that cannot read what is stored.
        if (clusterVersion <= ring.Level)
            return null;
        return ring.Next(buckets: Version7.BucketsAt(clusterVersion, ring), level: clusterVersion);
    }
}
