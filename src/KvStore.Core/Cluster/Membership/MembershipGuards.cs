using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// The conditions for a ring change that no operator reviews. Each guard returns its objection and the remedy, or null. Pure.
/// </summary>
internal static class MembershipGuards
{
    private const int MaxDiskPercent = 80;

    /// <summary>Higher, so that an equal disk can replace a lost one even if the cluster is quite full.</summary>
    private const int MaxNewDiskPercent = 90;

    private const double Mebibyte = 1 << 20;

    /// <summary>A partition has as many racks as the ring, up to N, so counting the members' racks is enough.</summary>
    public static string? Shrinks(Ring ring, IReadOnlyList<RingMember> staying)
    {
        var before = ring.Members.Where(member => member.Status is RingMemberStatus.Valid or RingMemberStatus.Removing).ToList();

        // One of three nodes is down for a long time, and is removed. Every key would then have two copies, although no operator
        // has agreed to that. A cluster that already has fewer than N nodes may still replace one.
        if (staying.Count < Math.Min(ring.Replicas, before.Count))
            return $"fewer than {ring.Replicas} nodes would remain. Start a new node.";

        // A site is cut off, and its nodes are removed as if their disks were lost. With two sites left, the next outage of
        // either would stop all writes.
        if (ring.HasSites && before.Find(member => member.Stays && staying.All(other => other.Rack != member.Rack)) is { } last)
            return $"site '{last.Rack}' would have no node. Start a new node there. Only an operator can give up a site.";

        // The last node of one of three racks is removed, so two copies of each key share a rack. The failure of that rack would
        // then take both copies of some acknowledged writes.
        if (Racks(staying) < Math.Min(ring.Replicas, Racks(before)))
            return "the copies would be in fewer racks. Start a new node in the same rack.";
        return null;

        static int Racks(IEnumerable<RingMember> members) => members.DistinctBy(member => member.Rack).Count();
    }

    public static string? ForbidsLeaving(RingPlan plan, Func<NodeId, bool> isReachable)
    {
        // A move waits for its sources and receivers. The change could stall, and would block other changes meanwhile.
        if (plan.Base.Members.FirstOrDefault(member => !isReachable(member.Id)) is { } missing)
            return $"node {missing.Id.Short()} is unreachable. Start it.";
        return Shrinks(plan.Base, [.. plan.Next.Members.Where(member => member.Stays)]);
    }

    /// <summary>Applies to an operator's plan too, and returns complete sentences.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="isReachable">Also judges the nodes that are not members yet.</param>
    public static string? LacksReceiver(RingPlan plan, Func<NodeId, bool> isReachable)
    {
        // A running change that waits for a lost node can only be ended by such a plan.
        if (plan.Base.IsChanging) return null;

        // A move waits for its receiver. The change would stall, and block other changes and the emptying of buckets meanwhile.
        var missing = plan.Moves.SelectMany(move => move.New.Except(move.Old))
            .Where(node => !plan.Next.IsLost(node) && !isReachable(node)).Order().ToList();
        if (missing.Count == 0) return null;
        var remedy = plan.Base.Contains(missing[0]) ? "stage its removal too" : "discard its join with kv clear";
        return $"Node {missing[0].Short()} would receive partitions, and is unreachable, so the change would wait for it. "
            + $"Start it, or {remedy}.";
    }

    /// <summary>So many nodes rarely fail for good, and their copies could overwhelm the rest.</summary>
    public static string? IsOutage(MembershipFacts facts)
    {
        // Empty nodes are joining when the outage begins. If they counted, it could look like less than a third.
        var members = facts.Ring.Members.Where(member => member.Status != RingMemberStatus.Joining).ToList();
        var missing = members.Count(member => facts.DescriptionOf(member.Id) is null);
        if (3 * missing > members.Count)
            return "more than a third of the nodes are missing. Start them, or run kv remove.";
        return null;
    }

    /// <summary>A plan assumes that a majority has every acknowledged write.</summary>
    public static string? HasWeakWrites(Ring ring, IEnumerable<NodeId> lost)
    {
        // With W = 1, a primary acknowledges a write, and goes down before another one has stored it. Its return would restore
        // the write, and its removal discards it.
        var weak = ring.Buckets.Definitions
            .FirstOrDefault(one => !one.IsStrong && one.Quorum.W <= Math.Max(1, one.Quorum.N / 2));
        if (weak is null)
            return null;

        // A joining node fails before it serves a partition. It takes no write with it, and its change waits until it is removed.
        var losesPrimary =
            lost.Any(node => ring.Partitions.Any(one => ring.PreferenceList(one, ring.Replicas).Primaries.Contains(node)));
        if (!losesPrimary)
            return null;
        return $"bucket '{weak.Name}' has W = {weak.Quorum.W}, so the other nodes may lack acknowledged writes. "
            + "Start the missing node, or run kv replace or kv remove.";
    }

    /// <summary>The missing members may be running behind a network partition, with writes that no other node has.</summary>
    public static string? HasMissingQuorum(MembershipFacts facts, IReadOnlyCollection<NodeId> lost)
    {
        // A and B are cut off, and acknowledge a write, one of them as a fallback. The other nodes remove A, and later B. Each
        // removal alone leaves a majority of the primaries, but together they discard the write.
        if (MissingQuorum.Find(facts.Ring, node => facts.DescriptionOf(node) is null, lost) is { } quorum)
            return $"{quorum.Description}. Start or reconnect a missing node, or run kv remove or kv replace with --accept-risk.";
        return null;
    }

    /// <summary>
    /// The second copy of a lost member's write may be a hint. A fill reads only primaries, so it would leave that write with one
    /// copy, which reads miss and the next removal discards.
    /// </summary>
    public static string? AwaitsHints(MembershipFacts facts, IReadOnlyCollection<NodeId> lost)
    {
        // The hints of a moving partition wait for the move, which may be waiting for the lost member.
        if (facts.Ring.IsChanging) return null;
        foreach (var holder in facts.Ring.Members.Select(member => member.Id))
        {
            // An unreachable holder may have hints too. HasMissingQuorum covers the writes that it shares with a lost member.
            if (facts.DescriptionOf(holder) is not { } description) continue;

            // A holder stores a hint during an outage, and its link reconnects before its next heartbeat arrives. Its description
            // is still the one from before the outage, which lists no hints.
            if (facts.HasJustReturned(holder)) return $"node {holder.Short()} has just returned, and may have hints to deliver.";

            // Primary A and a fallback for primary B acknowledge a write, and A is lost. A fill from B before the delivery would
            // miss the write. Hints for a lost member do not count, because it will never take them.
            if (description.HintsFor.FirstOrDefault(node => !lost.Contains(node)) is { IsNone: false } target)
                return $"node {holder.Short()} has hints to deliver to node {target.Short()}. See kv hints.";
        }

        // A primary has missed writes whose hints were dropped. The lost member's copy may be one of only two.
        var lag = DataSafety.OfSources(facts.Ring, facts.DescriptionOf).Problems
            .FirstOrDefault(problem => problem.IsLag && !lost.Contains(problem.Node));
        return lag is null ? null : $"node {lag.Node.Short()} {lag.What}. {lag.Remedy}";
    }

    /// <summary>A plan knows only the declared losses. A copy that is down, incomplete or abstaining is as bad.</summary>
    public static string? LacksSources(MembershipFacts facts, RingPlan plan)
    {
        foreach (var move in plan.Moves)
        {
            // A successor is no member yet and has no description, so it would always count as unreachable.
            foreach (var node in move.Old.Union(move.New).Where(node => facts.Ring.Contains(node) && !plan.Next.IsLost(node)))
            {
                // A and B have a write, and both are down. If A were given up and B never returned, the write would be gone,
                // although the return of A would have restored it. The move could also wait for B without end.
                if (facts.DescriptionOf(node) is not { Copies: var copies })
                    return $"node {node.Short()} is unreachable too. Start it.";

                // A and B have a write, and B loses it to a damaged block while A is down. The sources of the fill would all lack
                // the write, and the removal of A would discard its last copy.
                if (CopyReport.Has(copies.Keys | copies.Logs, move.Partition))
                    return $"the copies on node {node.Short()} are not intact. "
                        + "Start the missing node, or run kv replace or kv remove.";
            }
        }
        return null;
    }

    public static string? FillsDisk(MembershipFacts facts, RingPlan plan)
    {
        foreach (var (node, bytes) in Gains(facts, plan))
        {
            if (facts.DescriptionOf(node)?.Disk is not { } disk) return $"node {node.Short()} has not reported its free space.";

            // A lost member's partitions are spread over the others, and fill a disk. That node then refuses writes, and the
            // change stalls, so the failure of one node would cause that of a second.
            if (Overfills(disk, bytes))
                return $"the disk of node {node.Short()} would be more than {MaxDiskPercent}% full. Start a new node.";
        }
        return null;
    }

    /// <summary>Applies the limits on disk space to an operator's plan. A disk that has not been reported is left out.</summary>
    /// <param name="facts">Has the members' disks.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="joiners">The disks of the nodes that are not members yet.</param>
    public static IEnumerable<string> SpaceWarnings(
        MembershipFacts facts, RingPlan plan, IReadOnlyDictionary<NodeId, DiskUse> joiners)
    {
        foreach (var (node, bytes) in Gains(facts, plan))
        {
            var isMember = facts.Ring.Contains(node);
            if ((isMember ? facts.DescriptionOf(node)?.Disk : joiners.GetValueOrDefault(node)) is not { } disk) continue;
            var isTooSmall = isMember ? Overfills(disk, bytes) : NeededOnNewDisk(bytes) > disk.FreeBytes;
            if (!isTooSmall) continue;
            yield return $"Node {node.Short()} would receive about {Math.Ceiling(bytes / Mebibyte):0} MiB, and has "
                + $"{Math.Floor(disk.FreeBytes / Mebibyte):0} MiB free, so its disk would be more than "
                + $"{(isMember ? MaxDiskPercent : MaxNewDiskPercent)}% full. A full disk refuses writes and stalls the change. "
                + "Free space there, or add more nodes.";
        }
    }

    /// <summary>A refill that fills the disk never ends, and blocks all other changes.</summary>
    /// <param name="facts">The check applies only while membership is automatic.</param>
    /// <param name="applicant">An empty node. The data of its former id may still take up its disk.</param>
    /// <param name="partitions">The number of partitions that it would receive.</param>
    public static string? LacksSpace(MembershipFacts facts, Applicant applicant, int partitions)
    {
        if (!facts.Ring.IsAutomatic) return null;

        if (applicant.Disk is not { } disk) return "it has not reported its free space.";
        var sources = facts.Ring.Members.Where(member => member.Status == RingMemberStatus.Valid);
        var bytes = partitions * sources.Select(member => PartitionBytes(facts, member.Id)).DefaultIfEmpty().Max();
        var needed = NeededOnNewDisk(bytes);
        if (needed <= disk.FreeBytes) return null;
        return $"its partitions need about {RoundedUp(needed / Mebibyte)} MiB, and its disk has less. Free space there. "
            + "Unless the data is at risk, you can delete the folders in its subfolder former.";

        // The text is logged whenever it changes.
        static long RoundedUp(double value) => (long)(Math.Ceiling(value / StepOf(value)) * StepOf(value));

        static double StepOf(double value) => Math.Pow(10, Math.Max(0, Math.Floor(Math.Log10(value)) - 1));
    }

    /// <summary>The bytes that each node receives. Estimates a partition at the average size on its fullest source.</summary>
    private static IEnumerable<(NodeId Node, double Bytes)> Gains(MembershipFacts facts, RingPlan plan)
    {
        var partitionBytes = facts.Ring.Members.ToDictionary(member => member.Id, member => PartitionBytes(facts, member.Id));
        return
            from move in plan.Moves
            from receiver in move.New.Except(move.Old)
            where !plan.Next.IsLost(receiver)
            group move.Old.Max(source => partitionBytes[source]) by receiver into gain
            select (gain.Key, gain.Sum());
    }

    private static bool Overfills(DiskUse disk, double gain) =>
        100 * (disk.DataBytes + gain) > MaxDiskPercent * ((double)disk.DataBytes + disk.FreeBytes);

    private static double NeededOnNewDisk(double bytes) => bytes * 100 / MaxNewDiskPercent;

    private static double PartitionBytes(MembershipFacts facts, NodeId node) =>
        (double)(facts.DescriptionOf(node)?.Disk?.DataBytes ?? 0)
        / Math.Max(1, facts.Ring.PartitionsOf(node, facts.Ring.Replicas).Count());
}
