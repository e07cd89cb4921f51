using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Starts a new generation of a ring without its lost members. An operator decides this on a stopped cluster, in place of a vote.
/// <para>
/// Invariant: every surviving primary of a partition is a primary of it in the recovered ring. Otherwise the only copy could be
/// on a node that deletes it as a leftover.
/// </para>
/// </summary>
internal static class DisasterRecovery
{
    /// <summary>Adds the members that are being removed, which must not count as survivors, to those an operator named.</summary>
    public static HashSet<NodeId> AllLost(Ring ring, IEnumerable<NodeId> named, NodeId self) =>
        [.. named, .. ring.Members.Select(member => member.Id).Where(node => node != self && ring.IsLost(node))];

    /// <summary>Counts the partitions that depend on the lost nodes. A primary that is still being filled is no copy.</summary>
    public static RecoveryRisk RiskOf(Ring ring, IReadOnlySet<NodeId> lost)
    {
        var gone = 0;
        var doubtful = 0;
        foreach (var partition in ring.Partitions)
        {
            var primaries = ring.PreferenceList(partition, ring.Replicas).Primaries;
            var missing = primaries.Count(lost.Contains);
            if (missing == primaries.Length) gone++;
            else if (missing > primaries.Length / 2) doubtful++;
        }

        return new RecoveryRisk(gone, doubtful);
    }

    /// <summary>Returns the first ring of the new generation. If only one site survives, it has no sites.</summary>
    /// <exception cref="ArgumentException">No member would be left.</exception>
    public static Ring Recover(Ring ring, IReadOnlySet<NodeId> lost)
    {
        var recovered = Without(ring, lost);
        return ring.HasSites && SiteRules.ProblemOf(recovered, ring.Sites) is not null ? recovered.WithSites([]) : recovered;
    }

    /// <summary>Tells an operator what a recovery costs, apart from its <see cref="RecoveryRisk"/>.</summary>
    public static IEnumerable<string> Consequences(Ring before, Ring after)
    {
        var consequences = ConsequencesOfRewind(after).ToList();
        var lost = before.Members.Select(member => member.Id).Where(node => !after.Contains(node)).ToList();
        if (MissingQuorum.Find(before, _ => false, lost) is { } quorum)
            consequences.Add($"Confirmed writes may be lost: {quorum.Description}.");
        if (before.HasSites && !after.HasSites)
            consequences.Add(
                "Only one site is left, so sites are turned off. Run kv sites when nodes of another site have joined.");
        else
            consequences.AddRange(SiteRules.Warnings(after));
        return consequences;
    }

    private static Ring Without(Ring ring, IReadOnlySet<NodeId> lost)
    {
        var survivors = ring.Members.RemoveAll(member => lost.Contains(member.Id));
        if (survivors.IsEmpty)
            throw new ArgumentException("A ring cannot be recovered without any of its members.");
        ImmutableArray<RingMember> valid = [.. survivors.Select(member => member with { Status = RingMemberStatus.Valid })];
        var epoch = new RingEpoch(ring.Epoch.Generation + 1, ring.Epoch.Number + 1);
        var owners = Inherit(ring.Owners, lost);
        var next = Inherit(ring.NextOwners, lost);
        var settled = ring.With(epoch, valid, owners ?? next ?? Unowned(ring, valid));

        // Every survivor becomes a primary of every partition, so no data has to move. Balancing reorders the primaries, which
        // would separate a bucket with fewer copies from its keys.
        if (survivors.Length <= ring.Replicas)
        {
            var keepsOrder = PartitionMove.PrefixLengths(ring).Any(n => n < survivors.Length)
                && valid.All(member => settled.Owners.Contains(member.Id));
            return keepsOrder ? settled : ring.With(epoch, valid, RingPlanner.Balance(settled.Owners, valid, ring.Replicas));
        }

        if (!ring.IsChanging || owners is null || next is null || !survivors.Any(member => member.Stays))
            return RingPlanner.Rebalance(settled);

        // No single table of owners covers both the moved and the waiting partitions, so the change continues. Partitions that
        // write to both sets of primaries are copied again: the surviving copy may be on an old primary.
        var resumed = RingPlanner.WithMoves(ring.With(epoch, survivors, owners.Value), next.Value);
        var phases = resumed.Partitions.Select(partition => (resumed.PhaseOf(partition), ring.PhaseOf(partition)) switch
        {
            (MovePhase.None, _) => MovePhase.None,
            (_, MovePhase.Done) => MovePhase.Done,
            (_, MovePhase.WriteBothReadOld or MovePhase.WriteBothReadNew) => MovePhase.WriteBothReadOld,
            _ => MovePhase.Waiting,
        });
        return resumed.With(epoch, survivors, resumed.Owners, resumed.NextOwners, [.. phases]);
    }

    /// <summary>Like <see cref="Recover"/>, and rewinds all logs.</summary>
    public static Ring RecoverAtRisk(Ring ring, IReadOnlySet<NodeId> lost) =>
        LogRewinds.Rewind(ring, Recover(ring, lost), [.. ring.Partitions]);

    /// <summary>
    /// Returns the ring that an operator's command produces. Logs without strong data hold only the decisions of transactions,
    /// and are rewound whenever they need it.
    /// </summary>
    public static Ring After(Ring ring, IReadOnlySet<NodeId> lost, bool acceptsRisk)
    {
        var recovered = Recover(ring, lost);
        var rewinds = ring.Buckets.HasStrong ? acceptsRisk : !KeepsStrongKeys(ring, recovered);
        return rewinds ? RecoverAtRisk(ring, lost) : recovered;
    }

    /// <summary>Tells an operator what a ring's rewind may cost. Empty unless this ring begins one.</summary>
    public static IEnumerable<string> ConsequencesOfRewind(Ring ring)
    {
        if (ring.Rewinds.Epoch != ring.Epoch) yield break;
        var logs = ring.Rewinds.Groups.Where(group => group.Epoch == ring.Epoch).Sum(group => group.Partitions.Length);
        var strong = ring.Buckets.Definitions.Where(bucket => bucket.IsStrong).Select(bucket => bucket.Name).ToList();
        if (strong.Count > 0)
            yield return $"The strong data of {logs} partitions continues from its best surviving copy, or starts empty.";
        if (strong.Remove(TableBucket.Name))
            yield return "Tables may lack their latest writes, and parts of their latest transactions. "
                + "Global indexes are rebuilt, and each stream is replaced by a new one.";
        if (strong.Count > 0)
            yield return $"The latest keys, locks and journal events may be missing in: {string.Join(", ", strong)}. "
                + "Restart the applications that hold locks or run persistent actors.";
        yield return "Redis transactions across partitions that were in flight may be applied in part.";
    }

    /// <summary>Whether the running cluster cannot remove these members: it has no majority, or its change cannot end.</summary>
    public static bool IsNeeded(Ring ring, IReadOnlySet<NodeId> lost) =>
        ring.Voters().Count(node => !lost.Contains(node)) < ring.Majority
        || (ring.IsChanging
            && InterruptedChange.Plan(ring, [.. lost.Select(node => new RingChange.Remove(node))], out _)
                == RingRefusal.NoSurvivingPrimary);

    /// <summary>
    /// Whether strong keys stay linearizable: in each partition, no new member votes, and every majority after the recovery
    /// intersects every majority before it.
    /// </summary>
    public static bool KeepsStrongKeys(Ring before, Ring after) =>
        !after.IsChanging && before.Partitions.All(partition =>
        {
            var old = before.PreferenceList(partition, before.Replicas).Primaries;
            var next = after.PreferenceList(partition, before.Replicas).Primaries;
            return next.All(old.Contains) && (old.Length / 2 + 1) + (next.Length / 2 + 1) > old.Length;
        });

    /// <summary>
    /// Gives each partition of a lost owner to the next surviving owner clockwise, which keeps the order of the survivors in
    /// every preference list. Returns null if no owner survives.
    /// </summary>
    private static ImmutableArray<NodeId>? Inherit(ImmutableArray<NodeId> owners, IReadOnlySet<NodeId> lost)
    {
        var heir = owners.FirstOrDefault(owner => !lost.Contains(owner));
        if (heir.IsNone)
            return null;
        var inherited = owners.ToBuilder();
        for (var index = owners.Length - 1; index >= 0; index--)
            inherited[index] = heir = lost.Contains(owners[index]) ? heir : owners[index];
        return inherited.ToImmutable();
    }

    private static ImmutableArray<NodeId> Unowned(Ring ring, ImmutableArray<RingMember> members) =>
        RingPlanner.Balance([.. new NodeId[ring.PartitionCount]], members, ring.Replicas);
}

/// <summary>The data that a recovery puts at risk.</summary>
/// <param name="Gone">The number of partitions with no surviving replica.</param>
/// <param name="Doubtful">The number of partitions with too few surviving replicas to guarantee every acknowledged write.</param>
internal readonly record struct RecoveryRisk(int Gone, int Doubtful);
