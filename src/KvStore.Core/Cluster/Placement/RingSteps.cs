using System.Collections.Immutable;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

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
        var continues = ring.NextOwners.Any(ring.IsLost);
        var members = ring.Members
            .Where(member => member.Stays || ring.NextOwners.Contains(member.Id))
            .Select(member => member.Stays && (!continues || ring.NextOwners.Contains(member.Id))
                ? member with { Status = RingMemberStatus.Valid }
                : member);
        var settled = ring.With(ring.Epoch.Next(), [.. members], ring.NextOwners);
        return settled.IsChanging ? RingPlanner.Rebalance(settled) : settled;
    }

    /// <summary>
    /// Adds joining members without partitions to a planned ring, if lost members will own some when its change ends.
    /// <see cref="Settle"/> then includes them in the removal, so the number of copies never falls. The epoch stays the same.
    /// </summary>
    public static Ring WithSuccessors(Ring planned, IEnumerable<RingMember> successors)
    {
        var members = planned.Members.AddRange(successors.Select(member => member with { Status = RingMemberStatus.Joining }));
        return planned.NextOwners.Any(planned.IsLost) && members.Length <= Ring.MaxMembers
            ? planned.With(planned.Epoch, [.. members.OrderBy(one => one.Id)], planned.Owners, planned.NextOwners, planned.Phases)
            : planned;
    }

    /// <summary>
    /// Returns to the old owners, which have received every write. This is possible until a partition is read from its new
    /// primaries. Joining members are removed permanently, with their partial copies. Leaving members stay.
    /// </summary>
    public static RingRefusal? Cancel(Ring ring, out Ring? cancelled)
    {
        cancelled = null;
        if (ring.Phases.Any(phase => phase is MovePhase.WriteBothReadNew or MovePhase.Done))
            return RingRefusal.TooLateToCancel;
        // The lost members of a rewound log must never vote again.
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
    /// the move coordinator repeats any proposal that it displaces. A change that deletes keys is refused then, because a stream
    /// from an earlier epoch would bring the keys back. The rows of a strong bucket carry its epoch, so it can be dropped.
    /// <paramref name="vacant"/> contains the databases that were just found to have no keys.
    /// </summary>
    public static BucketRefusal? ChangeBucket(Ring ring, BucketChange change, out Ring? next, DatabaseSet vacant = default)
    {
        next = null;
        var deletesStreamedKeys = change is BucketChange.Empty
            || (change is BucketChange.Drop drop && ring.Buckets.Find(drop.Name) is not { IsStrong: true });
        if (ring.IsChanging && (deletesStreamedKeys || !ring.Buckets.UnsettledBy(change).IsEmpty))
            return new BucketRefusal(
                BucketProblem.Moving, "Partitions are moving. Nothing was changed. Wait until the ring change is done.");
        if (change.Name == TableBucket.Name && ring.Level < ClusterVersion.V4)
            return new BucketRefusal(
                BucketProblem.Invalid, "Tables need cluster version 4. Nothing was changed. Update all nodes; see kv status.");
        if (change is BucketChange.Empty { Policy: not null } && ring.Level < ClusterVersion.V6)
            return new BucketRefusal(
                BucketProblem.Invalid,
                "Another policy needs cluster version 6. Nothing was changed. Update all nodes, or start a cluster with it.");
        if (change is BucketChange.Create { Placement: null } create && ring.Level >= ClusterVersion.Commands
            && !ring.Buckets.IsImplicit(create.Name))
            change = create with { Placement = KeyPlacement.Tag };
        // The store's own buckets use no fallbacks, and accept only their fixed definitions.
        var isProtectedByDefault =
            ring.Level >= ClusterVersion.V6 && !change.Name.IsReserved && !ring.Buckets.IsImplicit(change.Name);
        if (change is BucketChange.Create { SplitBrainProtection: null } unspecified && isProtectedByDefault)
            change = unspecified with { SplitBrainProtection = true };
        if (ring.Buckets.Apply(change, ring.Epoch.Next(), ring.Replicas, vacant, out var buckets) is { } refusal)
            return refusal;
        if (buckets!.Level > ring.Level)
            return new BucketRefusal(
                BucketProblem.Invalid,
                buckets.Level switch
                {
                    ClusterVersion.V6 when buckets.Find(change.Name) is { EvictBy: not EvictionOrder.Lru } =>
                        "This order of eviction needs cluster version 6. Nothing was changed. Update all nodes; see kv status.",
                    ClusterVersion.V6 =>
                        "Split-brain protection needs cluster version 6. Nothing was changed. Update all nodes; see kv status.",
                    ClusterVersion.V5 =>
                        "Size limits need cluster version 5. Nothing was changed. Update all nodes; see kv status.",
                    _ => "Buckets are placed by key until all nodes have been updated. Nothing was changed. See kv status.",
                });
        if (ring.HasSites && buckets.Find(change.Name) is { } changed && SiteRules.ProblemOf(ring, changed) is { } problem)
            return new BucketRefusal(BucketProblem.Invalid, $"{problem} Nothing was changed.");
        var isFirstStrong = ring.Level >= ClusterVersion.V4 && buckets.HasStrong && ring.LogsSince is null;
        next = ring.Next(
            buckets: buckets,
            strongEpochs: isFirstStrong ? ring.StrongEpochs with { FirstBucket = ring.Epoch.Next(), Rewinds = null } : null);
        // A smaller N can turn a new order of the primaries into a move. A move that has begun needs no fill of an empty bucket.
        if (ring.IsChanging && PartitionMove.PrefixLengths(next).Any()) next = RingPlanner.WithMissingMoves(next);
        return null;
    }

    /// <summary>Returns the ring with changed accounts in <paramref name="next"/>, or the reason for a refusal.</summary>
    internal static AccountRefusal? ChangeAccounts(Ring ring, AccountChange change, out Ring? next)
    {
        next = null;
        if (ring.Level < ClusterVersion.V4)
            return new AccountRefusal(
                AccountProblem.Conflict, "Accounts need cluster version 4. Upgrade all nodes first; see kv status.");
        if (ring.Accounts.Apply(change, out var accounts) is { } refusal) return refusal;
        if (ring.Level < ClusterVersion.V5 && accounts.Accounts.Any(account => account.NeedsVersion5))
            return new AccountRefusal(
                AccountProblem.Conflict,
                "Rules for commands and tables, selectors, one-way keys, password hashes and nopass need cluster version 5. "
                + "Upgrade all nodes first; see kv status.");
        if (ring.Level < ClusterVersion.V5 && accounts.Limits != AnonymousLimits.None)
        {
            // This version cannot store the limits. A disabled default needs none, unless enabling it must not open it.
            if (accounts.Default.IsEnabled || accounts.Limits.NeedsLogin)
                return new AccountRefusal(
                    AccountProblem.Conflict,
                    "Below cluster version 5, this change could admit clients as 'default' without a login. "
                    + "Disable the account instead, keep a password on 'default', or upgrade all nodes first.");
            accounts = accounts.With(AnonymousLimits.None);
        }
        next = ring.Next(accounts: accounts);
        return null;
    }

    /// <summary>
    /// Returns the ring with other sites in <paramref name="next"/>, or the reason for a refusal. An empty list turns sites off.
    /// No data moves, so this is allowed during a change, unless the sources of its fills were chosen without sites.
    /// </summary>
    public static string? ChangeSites(Ring ring, ImmutableArray<string> sites, out Ring? next)
    {
        var problem = SiteRules.ProblemOf(ring, sites)
            ?? (ring is { IsChanging: true, HasSites: false } ? "Partitions are moving. Wait until that is done." : null);
        next = problem is null ? ring.Next().WithSites(sites) : null;
        return problem;
    }

    /// <summary>Changes a member's address. Ownership and any change in progress are unaffected.</summary>
    public static Ring Relocate(Ring ring, NodeId node, string address) =>
        ring.Next(members: [.. ring.Members.Select(member => member.Id == node ? member with { Address = address } : member)]);

    /// <summary>Records that every partition's log has imported its registers.</summary>
    public static Ring EndMigration(Ring ring) => ring.Next(strongEpochs: ring.StrongEpochs with { Migration = RingEpoch.None });

    /// <summary>
    /// Returns the ring with the highest cluster version that every member supports, or null if it already has that version.
    /// During a ring change lost members do not count, and the version rises only to <see cref="ClusterVersion.Objects"/>. The
    /// next version freezes the registers, and their migration assumes that none is moving.
    /// </summary>
    /// <param name="ring">The current ring.</param>
    /// <param name="highestOf">Returns the highest cluster version that a member supports; 0 if unknown.</param>
    public static Ring? Raise(Ring ring, Func<NodeId, int> highestOf)
    {
        var clusterVersion = !ring.IsChanging ? ring.Members.Min(member => highestOf(member.Id))
            : ring.Members.All(member => ring.IsLost(member.Id) || highestOf(member.Id) >= ClusterVersion.Objects)
                ? ClusterVersion.Objects
            : ring.Level;
        if (clusterVersion <= ring.Level)
            return null;
        var migrates = ring.Level < ClusterVersion.V4 && clusterVersion >= ClusterVersion.V4 && ring.Buckets.HasStrong;
        var epochs = migrates ? ring.StrongEpochs with { Migration = ring.Epoch.Next() } : ring.StrongEpochs;
        // A node may still have the logs of dropped buckets, which have not moved with their partitions.
        if (ring.LogsSince is null && clusterVersion >= ClusterVersion.V5 && !migrates)
            epochs = epochs with { FirstBucket = ring.Epoch.Next() };
        return ring.Next(level: clusterVersion, strongEpochs: epochs);
    }
}
