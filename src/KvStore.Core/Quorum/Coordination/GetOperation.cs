using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Coordination;

/// <summary>
/// The coordinator's state machine for one quorum read. It queries the primaries, uses fallbacks for unreachable ones, replies
/// once R have responded, then waits for the rest and repairs stale primaries. Owned by one driver; not thread-safe.
/// <para>It can start with only as many replicas as the quorum needs, the nearest first. It queries all of them if one fails, is
/// slow or sends a reply that does not count. It also does so after replying if two replicas differ, because the others may be
/// stale too.</para>
/// <para>A complete primary's reply counts toward R and PR. Fallbacks and incomplete primaries count toward R, but do not replace
/// a majority that is reachable. An empty reply from one carries no information: it counts only when every reachable primary has
/// replied, at least one of them authoritatively. A strict read uses only complete primaries.</para>
/// <para>Invariants: (1) there is at most one Reply; (2) the result is Done only if distinct nodes meet R and PR, capped at the
/// number of primaries (<see cref="Quorum.Among"/>); (3) an unreadable record is never reported as "not found"; (4) a monotonic
/// read replies only when N-R+1 primaries hold its result, in both the old and the new set while the partition moves; (5) events
/// after Finish are ignored.</para>
/// <para>Based on DeCandia et al., "Dynamo" (2007), sections 4.5 and 5. Monotonic reads follow Cassandra's blocking read
/// repair.</para>
/// </summary>
internal sealed class GetOperation
{
    private enum State : byte
    {
        Idle,
        Asked,
        Answered,
        Failed,
    }

    private readonly Quorum _quorum;
    private readonly Func<NodeId, bool> _isReachable;
    private readonly ReadOptions _options;
    private readonly List<(NodeId Node, State State)> _states;
    private readonly List<(NodeId Node, ReadReply Answer)> _answers;
    private NodeSet _busy;
    private NodeSet _repairing;
    private NodeSet _unrepaired;
    private NodeSet _upToDate;
    private PreferenceList _preferenceList;
    private Quorum _needed;
    private SiblingSet _merged = SiblingSet.Empty;
    private int _maxPrimaries;
    private bool _readsAll;
    private bool _hedged;
    private bool _confirming;
    private bool _replied;
    private bool _finished;
    private RingEpoch _awaitedEpoch;

    /// <param name="preferenceList">The key's preference list.</param>
    /// <param name="quorum">The required numbers of replies.</param>
    /// <param name="isReachable">This node's current view of reachability.</param>
    /// <param name="options">The deadline, hedging and monotonicity.</param>
    public GetOperation(PreferenceList preferenceList, Quorum quorum, Func<NodeId, bool> isReachable, ReadOptions options)
    {
        (_preferenceList, _quorum, _needed, _isReachable, _options) =
            (preferenceList, quorum, quorum.Among(preferenceList.Primaries.Length), isReachable, options);
        (_states, _answers) = (new(_needed.R), new(_needed.R));
    }

    /// <summary>The counts of the replies so far.</summary>
    public OperationTally Tally => new(PrimariesAnswered(), FallbacksAnswered(), 0, 0, CountOf(State.Failed));

    /// <summary>The states that are merged into the outcome.</summary>
    public IEnumerable<SiblingSet> States => _answers.Where(known => Uses(known.Answer)).Select(known => known.Answer.Set);

    /// <summary>Whether primaries in two sites have replied with the whole outcome.</summary>
    public bool IsInTwoSites => _preferenceList.HasSites && _preferenceList.Spans(
        node => _answers.Exists(known => known.Node == node && known.Answer.Set.Context.Covers(_merged.Context)));

    /// <summary>Before <see cref="Start"/>, takes over a query that a <see cref="ReadRound"/> has sent.</summary>
    public void OnAsked(NodeId node) => Set(node, State.Asked);

    /// <summary>Queries the primaries, or replies immediately if the quorum cannot be met.</summary>
    public void Start(List<GetEffect> effects)
    {
        effects.Add(new GetEffect.StartTimer(_options.Deadline));
        var beforeReads = effects.Count;
        ReadFromMore(effects);
        if (_options.HedgeAfter > TimeSpan.Zero)
            effects.Insert(beforeReads, new GetEffect.StartHedgeTimer(_options.HedgeAfter + Allowance()));
        CheckQuorum(effects);
    }

    /// <summary>A replica answered.</summary>
    public void OnAnswer(NodeId from, ReadReply answer, List<GetEffect> effects)
    {
        if (_finished || StateOf(from) is State.Idle or State.Answered)
            return;
        Set(from, answer.Kind == ReadReplyKind.Unreadable ? State.Failed : State.Answered);
        _answers.Add((from, answer));
        if (Uses(answer) && !_confirming)
            _merged = SiblingSet.Sync(_merged, answer.Set);
        if (!IsAuthoritative(from, answer))
            ReadFromAll(effects);
        CheckQuorum(effects);
    }

    /// <summary>A replica refused, or could not be reached.</summary>
    public void OnRefused(NodeId from, Refusal refusal, RingEpoch epoch, List<GetEffect> effects)
    {
        if (_finished)
            return;
        if (refusal == Refusal.StaleEpoch)
        {
            if (epoch > _preferenceList.Epoch && epoch > _awaitedEpoch)
                effects.Add(new GetEffect.RefreshRing(_awaitedEpoch = epoch));
            return;
        }

        if (_repairing.Remove(from))
            _unrepaired.Add(from);
        if (StateOf(from) == State.Asked)
        {
            Set(from, State.Failed);
            if (refusal is not (Refusal.Unreachable or Refusal.Unreadable))
                _busy.Add(from);
        }

        ReadFromAll(effects);
        CheckQuorum(effects);
    }

    /// <summary>A replica has merged what it was sent, and holds at least that.</summary>
    public void OnRepaired(NodeId from, List<GetEffect> effects)
    {
        if (_finished || !_repairing.Remove(from))
            return;
        _upToDate.Add(from);
        CheckQuorum(effects);
    }

    /// <summary>Continues with the preference list of a newer ring. Replies from nodes that remain primaries are kept.</summary>
    public void OnPreferenceList(PreferenceList preferenceList, List<GetEffect> effects)
    {
        if (_finished || preferenceList.Epoch <= _preferenceList.Epoch)
            return;
        _maxPrimaries = Math.Max(_maxPrimaries, _preferenceList.Primaries.Length);
        var needed = _quorum.Among(preferenceList.Primaries.Length);
        // A reply may predate data that its primary received from a departed one. So R may shrink only if the read still overlaps
        // every write of the previous ring.
        if (needed.R >= _needed.R || needed.R + _quorum.W > _maxPrimaries)
            _needed = needed;
        _preferenceList = preferenceList;
        _states.RemoveAll(known => known.State == State.Asked || !preferenceList.Primaries.Contains(known.Node));
        _answers.RemoveAll(known => !preferenceList.Primaries.Contains(known.Node));
        _repairing.Clear();
        _unrepaired.Clear();
        ReadFromAll(effects);
        CheckQuorum(effects);
    }

    /// <summary>
    /// Handles slow replicas: first queries the remaining primaries, and later a substitute for each node that has not replied.
    /// </summary>
    public void OnHedge(List<GetEffect> effects)
    {
        if (_finished || _replied || _confirming)
            return;
        ReadFromAll(effects);
        if (!_hedged && _options.ReplaceAfter > _options.HedgeAfter)
        {
            effects.Add(new GetEffect.StartHedgeTimer(_options.ReplaceAfter - _options.HedgeAfter + Allowance()));
        }
        else
        {
            for (var silent = CountOf(State.Asked); silent > 0 && NextTarget() is { } next; silent--)
                SendRead(next, effects);
            RecheckReachability(effects);
        }

        _hedged = true;
    }

    /// <summary>The deadline has passed.</summary>
    public void OnTimeout(List<GetEffect> effects)
    {
        if (_finished)
            return;
        if (!_replied)
        {
            var enough = CountsProvisionalReplies() && !_options.Monotonic && IsSloppyQuorumMet(primariesOutstanding: 0);
            Reply(enough ? GetResult.Done : GetResult.Timeout, effects);
        }

        RepairStale(effects);
        Finish(effects);
    }

    /// <summary>A silent network failure sends no refusal, so only a timer notices that the majority is unreachable.</summary>
    private void RecheckReachability(List<GetEffect> effects)
    {
        if (!_quorum.Sloppy)
            return;
        CheckQuorum(effects);
        if (!_replied && _options.ReplaceAfter > TimeSpan.Zero)
            effects.Add(new GetEffect.StartHedgeTimer(_options.ReplaceAfter / 5));
    }

    /// <summary>
    /// Returns the number of primaries that must hold a state for every later read of R to see it. This also holds if a set of
    /// fewer than N gains primaries, each filled from any existing one.
    /// </summary>
    private int CopiesNeeded(ImmutableArray<NodeId> primaries) =>
        Math.Min(primaries.Length, Math.Max(1, _quorum.N - _quorum.R + 1));

    /// <summary>Returns the time to allow for the distance of the nodes that are awaited.</summary>
    private TimeSpan Allowance()
    {
        var longest = TimeSpan.Zero;
        foreach (var (node, state) in _states)
        {
            if (state == State.Asked && _options.Distances.AllowanceFor(node) is var time && time > longest)
                longest = time;
        }

        return longest;
    }

    private void ReadFromAll(List<GetEffect> effects)
    {
        _readsAll = true;
        ReadFromMore(effects);
    }

    /// <summary>
    /// Sends queries until enough are pending or answered: at most one per primary, with a fallback replacing each primary that
    /// cannot reply.
    /// </summary>
    private void ReadFromMore(List<GetEffect> effects)
    {
        var initial = Math.Max(
            Math.Max(_options.InitialFanout, _options.Monotonic ? CopiesNeeded(_preferenceList.Primaries) : 0),
            Math.Max(_needed.R, _needed.PR));
        var fanout = _readsAll ? _preferenceList.Primaries.Length : Math.Min(_preferenceList.Primaries.Length, initial);
        while (_states.Count - CountOf(State.Failed) < fanout && NextTarget() is { } next)
            SendRead(next, effects);
    }

    private NodeId? NextTarget()
    {
        if (_states.Count == 0 && _options.Nearest is { } nearest && _preferenceList.Primaries.Contains(nearest)
            && _isReachable(nearest)
            && !_options.IsSlow(nearest))
            return nearest;
        return FirstIdle(_preferenceList.Primaries) ?? (_quorum.Sloppy ? FirstIdle(_preferenceList.Fallbacks) : null);
    }

    /// <summary>Returns the nearest reachable node that has not been queried, a slow one only if there is no other.</summary>
    private NodeId? FirstIdle(ImmutableArray<NodeId> nodes)
    {
        NodeId? slow = null, nearest = null;
        foreach (var node in nodes)
        {
            if (StateOf(node) != State.Idle || !_isReachable(node))
                continue;
            if (_options.IsSlow(node))
                slow ??= node;
            else if (!_options.Distances.IsRemote(node))
                return node;
            else if (nearest is not { } other || _options.Distances.IsNearer(node, other))
                nearest = node;
        }

        return nearest ?? slow;
    }

    /// <summary>Returns a node's state. With so few nodes, a linear search is fastest.</summary>
    private State StateOf(NodeId node)
    {
        foreach (var known in _states)
        {
            if (known.Node == node)
                return known.State;
        }

        return State.Idle;
    }

    private void Set(NodeId node, State state)
    {
        for (var i = 0; i < _states.Count; i++)
        {
            if (_states[i].Node != node)
                continue;
            _states[i] = (node, state);
            return;
        }

        _states.Add((node, state));
    }

    private int CountOf(State state)
    {
        var count = 0;
        foreach (var known in _states)
            count += known.State == state ? 1 : 0;
        return count;
    }

    private int PrimariesOutstanding()
    {
        var count = 0;
        foreach (var node in _preferenceList.Primaries)
            count += StateOf(node) == State.Asked && _isReachable(node) ? 1 : 0;
        return count;
    }

    private void SendRead(NodeId node, List<GetEffect> effects)
    {
        Set(node, State.Asked);
        effects.Add(new GetEffect.SendRead(node, _preferenceList.Epoch));
    }

    private void CheckQuorum(List<GetEffect> effects)
    {
        if (_replied)
        {
            FinishReadRepair(effects);
            return;
        }

        if (IsQuorumMet(PrimariesOutstanding()) && (!_options.Monotonic || Confirmed(effects)))
        {
            Reply(GetResult.Done, effects);
            FinishReadRepair(effects);
        }
        else if (CountOf(State.Asked) == 0 && _repairing.Count == 0 && _awaitedEpoch <= _preferenceList.Epoch)
        {
            Reply(GetResult.QuorumImpossible, effects);
            FinishReadRepair(effects);
        }
    }

    private bool IsQuorumMet(int primariesOutstanding)
    {
        var answered = PrimariesAnswered();
        if (answered < _needed.PR)
            return false;
        if (answered >= _needed.R)
            return true;
        return CountsProvisionalReplies()
            && (answered + FallbacksWithData() >= _needed.R || IsSloppyQuorumMet(primariesOutstanding));
    }

    /// <summary>
    /// Whether fallbacks and incomplete primaries count toward R. They may not replace a slow or busy primary that a majority
    /// needs, because it may be the only reachable one with an acknowledged write.
    /// </summary>
    private bool CountsProvisionalReplies()
    {
        if (!_quorum.Sloppy)
            return false;
        var required = Math.Min(_needed.R, _needed.Majority);
        var answered = PrimariesAnswered();
        var reachable = answered + PrimariesOutstanding() + _busy.CountAmong(_preferenceList.Primaries);
        return answered >= required || reachable < required;
    }

    /// <summary>
    /// Whether R is met with empty fallback replies, which count only if no primary is pending and at least one has replied.
    /// </summary>
    private bool IsSloppyQuorumMet(int primariesOutstanding) =>
        primariesOutstanding == 0 && PrimariesAnswered() >= Math.Max(1, _needed.PR)
        && PrimariesAnswered() + FallbacksAnswered() >= _needed.R;

    private int PrimariesAnswered()
    {
        var count = 0;
        foreach (var (node, answer) in _answers)
            count += IsAuthoritative(node, answer) ? 1 : 0;
        return count;
    }

    private int FallbacksWithData() => _quorum.Sloppy ? Fallbacks(withData: true) : 0;

    private int FallbacksAnswered() => _quorum.Sloppy ? Fallbacks(withData: false) : 0;

    private int Fallbacks(bool withData)
    {
        var count = 0;
        foreach (var (node, answer) in _answers)
        {
            if (!IsAuthoritative(node, answer) && answer.Kind != ReadReplyKind.Unreadable
                && (!withData || answer.Kind == ReadReplyKind.Found))
                count++;
        }

        return count;
    }

    private bool IsAuthoritative(NodeId node, ReadReply answer) =>
        !answer.Provisional && _preferenceList.Primaries.Contains(node)
        && answer.Kind is ReadReplyKind.Found or ReadReplyKind.NotFound;

    private bool Uses(ReadReply answer) => answer.Kind == ReadReplyKind.Found && (_quorum.Sloppy || !answer.Provisional);

    /// <summary>Whether enough primaries hold the result for every later read of R to see it. Starts repairs if not.</summary>
    private bool Confirmed(List<GetEffect> effects)
    {
        _confirming = true;
        foreach (var (node, answer) in _answers)
        {
            if (IsAuthoritative(node, answer) && answer.Set.Dominates(_merged))
                _upToDate.Add(node);
        }

        if (_merged.IsEmpty || (IsReplicatedTo(_preferenceList.OldPrimaries) && IsReplicatedTo(_preferenceList.NewPrimaries)))
            return true;
        ReadFromAll(effects);
        RepairStale(effects);
        RepairUnasked(effects);
        return false;
    }

    private bool IsReplicatedTo(ImmutableArray<NodeId> primaries) =>
        _upToDate.CountAmong(primaries) >= CopiesNeeded(primaries);

    /// <summary>Repairs the primaries of a moving partition that serve no reads now, but recently did or soon will.</summary>
    private void RepairUnasked(List<GetEffect> effects)
    {
        foreach (var node in _preferenceList.AllPrimaries)
        {
            if (!_preferenceList.Primaries.Contains(node) && !_upToDate.Contains(node) && !_unrepaired.Contains(node)
                && _isReachable(node))
                Repair(node, effects);
        }
    }

    /// <summary>Runs after the reply: once all queried nodes have responded, repairs the stale primaries and finishes.</summary>
    private void FinishReadRepair(List<GetEffect> effects)
    {
        for (var i = 0; !_readsAll && i < _answers.Count; i++)
        {
            if (IsStale(_answers[i]))
                ReadFromAll(effects);
        }

        if (CountOf(State.Asked) > 0)
            return;
        RepairStale(effects);
        Finish(effects);
    }

    private void RepairStale(List<GetEffect> effects)
    {
        foreach (var known in _answers)
        {
            if (IsStale(known))
                Repair(known.Node, effects);
        }
    }

    private void Repair(NodeId node, List<GetEffect> effects)
    {
        if (_repairing.Contains(node))
            return;
        var missing = _merged.Cells.IsLarge ? StatesMissingAt(node) : [_merged];
        if (missing.Length == 1)
            _repairing.Add(node);
        else
            _unrepaired.Add(node);
        foreach (var state in missing)
            effects.Add(new GetEffect.Repair(node, _preferenceList.Epoch, state));
    }

    /// <summary>
    /// Returns the states that repair a node's large object. A merged digest refers to no node's cells, so the original replies
    /// are sent instead. If no single one suffices, all are sent and the node is not awaited, because its acknowledgments could
    /// not be told apart.
    /// </summary>
    private SiblingSet[] StatesMissingAt(NodeId node)
    {
        var own = _answers.Find(known => known.Node == node).Answer?.Set ?? SiblingSet.Empty;
        SiblingSet[] missing = [.. States.Where(state => !own.Dominates(state))];
        return Array.Find(missing, state => own.Context.Join(state.Context).Covers(_merged.Context)) is { } enough ? [enough]
            : missing.Length > 1 ? missing
            : [];
    }

    private bool IsStale((NodeId Node, ReadReply Answer) known) =>
        !_merged.IsEmpty && _preferenceList.Primaries.Contains(known.Node) && !_upToDate.Contains(known.Node)
        && !_unrepaired.Contains(known.Node)
        && (known.Answer.Kind == ReadReplyKind.Unreadable || !known.Answer.Set.Dominates(_merged));

    private void Reply(GetResult result, List<GetEffect> effects)
    {
        _replied = true;
        effects.Add(new GetEffect.Reply(new GetOutcome(result, result == GetResult.Done ? _merged : SiblingSet.Empty, Tally)));
    }

    private void Finish(List<GetEffect> effects)
    {
        _finished = true;
        effects.Add(GetEffect.Finish.Instance);
    }
}
