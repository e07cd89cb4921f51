using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Chooses the next change of the members: replacements first, then removals, then joins. With manual membership it only admits
/// the applicants, which are then the nodes whose settings ask for that. Pure; an instance lives for one decision.
/// <para>Invariants: (1) no plan is at risk; (2) a member that no operator has named is given up only after its absence has
/// lasted long enough, and the <see cref="MembershipGuards"/> agree; (3) without a plan, every applicant has a wait, and with
/// automatic membership so has every missing member.</para>
/// </summary>
internal sealed class MembershipPolicy
{
    public static readonly TimeSpan DefaultRemoveAfter = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromMinutes(1), RemoveJoinerAfter = TimeSpan.FromMinutes(2);

    /// <summary>Nodes that start together join in one change, so that data moves once.</summary>
    private static readonly TimeSpan JoinAfter = TimeSpan.FromSeconds(2);

    private readonly MembershipFacts _facts;
    private readonly Ring _ring;
    private readonly List<RingMember> _missing;
    private readonly List<Applicant> _joiners = [];
    private readonly List<Loss> _losses = [];
    private readonly List<MembershipWait> _waits = [];

    private MembershipPolicy(MembershipFacts facts)
    {
        _facts = facts;
        _ring = facts.Ring;
        _missing = [.. facts.Missing];
    }

    private string? WhyNoChange =>
        _ring.IsAutomatic ? null
        : _ring.IsChanging ? "another change of the ring is in progress."
        : _facts.HasStagedChange ? "another change is staged on this node. Run kv plan and kv commit here, or kv clear."
        : null;

    public static MembershipDecision Decide(MembershipFacts facts) => new MembershipPolicy(facts).Choose();

    private MembershipDecision Choose()
    {
        foreach (var applicant in _facts.Applicants) Classify(applicant);
        if (_ring.IsAutomatic) _missing.ForEach(Classify);
        // A running change waits for all of its missing members, so they are given up together.
        var plan = _ring.IsChanging
            ? GiveUp(_losses)
            : GiveUp(_losses.FindAll(loss => loss.Successor is not null))
                ?? GiveUp(_losses.FindAll(loss => loss.Successor is null));
        return new MembershipDecision(plan ?? Join(), _waits);
    }

    private void Classify(Applicant applicant)
    {
        var members = _ring.Members.Where(member => !_ring.IsLost(member.Id)).ToList();
        var named = members.FindAll(applicant.Names) is [var only] ? only : null;
        var isOrdered = !_ring.IsAutomatic && applicant.Replaces.Length > 0;
        if (isOrdered && named is null)
            Refuse(
                applicant,
                $"it is to replace '{applicant.Replaces}', which is not the HOST:PORT or the id of exactly one member. "
                + "kv ring lists them.");
        else if ((named ?? members.Find(member => member.Address == applicant.Address)) is not { } former)
            _joiners.Add(applicant);
        else if (!_missing.Contains(former))
            Refuse(applicant, named is null
                ? $"the ring has node {former.Id.Short()} at its address."
                : $"it is to replace node {former.Id}, which is running. Stop that node first.");
        else if (_losses.Exists(loss => loss.Member == former))
            Refuse(applicant, $"another node replaces node {former.Id.Short()}.");
        else if (LacksSpaceFor(former, applicant) is { } shortage) Refuse(applicant, shortage);
        else if (isOrdered) _losses.Add(new Loss(former, applicant, IsOrdered: true));
        else
        {
            var remaining = Remaining(former, named is not null || applicant.HasStableName ? ReplaceAfter : GraceOf(former));
            if (remaining <= TimeSpan.Zero) _losses.Add(new Loss(former, applicant));
            else _waits.Add(new(applicant.Id, $"replaces node {former.Id.Short()} unless that node returns.", remaining));
        }
    }

    private void Classify(RingMember missing)
    {
        if (_losses.Exists(loss => loss.Member == missing)) return;
        if (Remaining(missing, GraceOf(missing)) is not { } remaining)
            _waits.Add(new(missing.Id, "stays a member, because no majority reports it as unreachable."));
        else if (remaining > TimeSpan.Zero)
            _waits.Add(new(missing.Id, "is unreachable, and keeps its place in case it returns.", remaining));
        else
        {
            RefuseJoiners(joiner => LacksSpaceFor(missing, joiner));
            var successor = _joiners.Find(joiner => joiner.Join.Member.Rack == missing.Rack)
                ?? (_ring.HasSites ? null : _joiners.FirstOrDefault());
            if (successor is not null) _joiners.Remove(successor);
            _losses.Add(new Loss(missing, successor));
        }
    }

    private string? LacksSpaceFor(RingMember lost, Applicant successor) =>
        MembershipGuards.LacksSpace(_facts, successor, ShareOf(_ring, lost.Id));

    private static int ShareOf(Ring ring, NodeId node) => ring.Partitions.Count(one => ring.NextPrimaries(one).Contains(node));

    /// <summary>Refuses the joiners to which there is an objection, and returns whether there were any.</summary>
    private bool RefuseJoiners(Func<Applicant, string?> objectionTo)
    {
        var before = _joiners.Count;
        foreach (var joiner in _joiners.ToList())
        {
            if (objectionTo(joiner) is not { } objection) continue;
            Refuse(joiner, objection);
            _joiners.Remove(joiner);
        }
        return _joiners.Count < before;
    }

    private TimeSpan GraceOf(RingMember member) =>
        member.Status == RingMemberStatus.Joining ? RemoveJoinerAfter : _facts.RemoveAfter;

    private TimeSpan? Remaining(RingMember member, TimeSpan grace) =>
        (grace < _facts.RemoveAfter ? grace : _facts.RemoveAfter) - _facts.AbsenceOf(member.Id);

    private RingPlan? GiveUp(List<Loss> losses)
    {
        RingPlan? plan = null;
        if (losses.Count == 0 || (WhyNoChange ?? PlanLosses(losses, out plan)) is not { } objection) return plan;
        foreach (var (member, successor, _) in losses)
        {
            _waits.Add(new(member.Id, $"is not {(successor is null ? "removed" : "replaced")} yet: {objection}"));
            if (successor is not null) Refuse(successor, $"it is to replace node {member.Id.Short()}.");
        }
        return null;
    }

    /// <summary>Returns an objection, or null. The checks that need no plan come first, because planning is expensive.</summary>
    private string? PlanLosses(List<Loss> losses, out RingPlan? plan)
    {
        plan = null;
        var changes = losses.ConvertAll<RingChange>(loss => loss.Successor is { Join: var join } && !_ring.IsChanging
            ? new RingChange.Replace(loss.Member.Id, join.Member) { Level = join.Level }
            : new RingChange.Remove(loss.Member.Id));
        var lost = losses.ConvertAll(loss => loss.Member.Id);
        if (losses.TrueForAll(loss => loss.IsOrdered)) return MayLoseWrites(lost) ?? Plan(changes, out plan);
        var successors = losses.Select(loss => loss.Successor?.Join.Member).OfType<RingMember>().ToList();
        var spreads = losses.Exists(loss => loss.Successor is null && loss.Member.Status != RingMemberStatus.Joining);
        var survivors = _ring.Members.Where(member => !_ring.IsLost(member.Id) && !lost.Contains(member.Id));
        var objection = MembershipGuards.Shrinks(_ring, [.. survivors, .. successors])
            ?? (spreads ? MembershipGuards.IsOutage(_facts) : null)
            ?? MembershipGuards.HasWeakWrites(_ring, lost)
            ?? MayLoseWrites(lost)
            ?? Plan(changes, out plan);
        if (objection is not null) return objection;
        if (_ring.IsChanging) plan = plan! with { Next = RingSteps.WithSuccessors(plan.Next, successors) };
        // Only the plan tells whether the joining and leaving members of a running change stay.
        return MembershipGuards.Shrinks(_ring, [.. plan!.Next.Members.Where(member => member.Stays)])
            ?? MembershipGuards.LacksSources(_facts, plan)
            ?? (spreads ? MembershipGuards.FillsDisk(_facts, plan) : null);
    }

    private string? MayLoseWrites(List<NodeId> lost) =>
        MembershipGuards.HasMissingQuorum(_facts, lost) ?? MembershipGuards.AwaitsHints(_facts, lost);

    private RingPlan? Join()
    {
        if (_joiners.Count == 0) return null;
        RingPlan? plan = null;
        // Joiners vote. If they all fail, the others must still be a majority to remove them.
        var joins = _joiners.Take(Math.Max(1, _ring.Members.Length - 1)).Select(joiner => joiner.Join);
        var objection = WhyNoChange ?? WhyNoJoin() ?? Plan([.. joins], out plan);
        if (objection is not null)
        {
            RefuseJoiners(_ => objection);
            return null;
        }
        // Without the refused ones, the others get larger shares.
        var isAnyTooSmall = RefuseJoiners(joiner => MembershipGuards.LacksSpace(_facts, joiner, ShareOf(plan!.Next, joiner.Id)));
        return isAnyTooSmall ? Join() : plan;
    }

    private string? WhyNoJoin() =>
        !_ring.IsAutomatic ? null
        : _ring.IsChanging ? "another change of the ring is in progress."
        : _missing is [var missing, ..] ? $"it joins when node {missing.Id.Short()} returns, or else replaces that node."
        : _joiners.TrueForAll(joiner => joiner.Waited < JoinAfter) ? "more nodes may be starting."
        : null;

    private string? Plan(List<RingChange> changes, out RingPlan? plan) =>
        RingPlanner.Plan(_ring, changes, partitionBytes: null, out plan) switch
        {
            null when !plan!.IsAtRisk => null,
            RingRefusal.ImpossibleSize => $"a ring has 1 to {Ring.MaxMembers} members.",
            RingRefusal.OneSite => "only one site would be left. Start a node in another site, or run kv sites --off.",
            _ => "acknowledged writes may be lost. Start a missing node, or run kv remove --accept-risk.",
        };

    private void Refuse(Applicant applicant, string why) => _waits.Add(new(applicant.Id, $"is not admitted yet: {why}"));

    /// <param name="Member">A member to give up.</param>
    /// <param name="Successor">The applicant that takes its place, if any.</param>
    /// <param name="IsOrdered">Whether an operator has decided that.</param>
    private sealed record Loss(RingMember Member, Applicant? Successor, bool IsOrdered = false);
}
