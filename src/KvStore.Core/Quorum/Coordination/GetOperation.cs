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
/// <para>Invariants 3 and 4 depend on what other nodes hold. <c>GetOperationSpec</c> and <c>GrowingRingSpec</c> check them. In
/// the comments, A, B and C are the primaries, and D is a fallback or a joining node.</para>
/// <para>Based on DeCandia et al., "Dynamo" (2007), sections 4.5 and 5. Monotonic reads follow Cassandra's blocking read
/// repair.</para>
/// </summary>
internal sealed class GetOperation
{
    /// <summary>The largest state that is kept after the reply, to repair the replicas that have not answered yet.</summary>
    private const int MaxKeptBytes = 4 * 1024;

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
    private bool _isConfirmationLate;
    private bool _replied;
    private bool _finished;
    private RingEpoch _awaitedEpoch;

    /// <param name="preferenceList">The key's preference list.</param>
    /// <param name="quorum">The required numbers of replies.</param>
    /// <param name="isReachable">This node's current view of reachability.</param>
    /// <param name="options">The deadline, hedging and monotonicity.</param>
    public GetOperation(PreferenceList preferenceList, Quorum quorum, Func<NodeId, bool> isReachable, ReadOptions options)
    {
        _preferenceList = preferenceList;
        _quorum = quorum;
        _needed = quorum.Among(preferenceList.Primaries.Length);
        _isReachable = isReachable;
        _options = options;
        _states = new(_needed.R);
        _answers = new(_needed.R);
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
        foreach (var node in _options.Includes)
        {
            if (_preferenceList.Primaries.Contains(node))
                SendRead(node, effects);
        }

        ReadFromMore(effects);

        // The delay depends on the nodes that were just chosen, but the timer starts before they are asked.
        if (_options.HedgeAfter > TimeSpan.Zero)
            effects.Insert(beforeReads, new GetEffect.StartHedgeTimer(_options.HedgeAfter + Allowance()));
        CheckQuorum(effects);
    }

    /// <summary>A replica answered.</summary>
    public void OnAnswer(NodeId from, ReadReply answer, List<GetEffect> effects)
    {
        if (_finished)
            return;

        // A duplicate would count one replica twice toward R. A late reply of a former primary would count as a fallback's.
        if (StateOf(from) is State.Idle or State.Answered)
            return;
        Set(from, answer.Kind == ReadReplyKind.Unreadable ? State.Failed : State.Answered);
        _answers.Add((from, answer));

        // A and B are confirmed to hold a monotonic read's result. If C's newer state were merged into it now, the read would
        // return what only C has, and the next read of A and B an older state.
        if (Uses(answer) && !_confirming)
            _merged = SiblingSet.Sync(_merged, answer.Set);

        // The first queries were just enough for the quorum, and this reply may not count.
        if (!IsAuthoritative(from, answer))
            ReadFromAll(effects);
        CheckQuorum(effects);
    }

    /// <summary>A replica refused, or could not be reached.</summary>
    public void OnRefused(NodeId from, Refusal refusal, RingEpoch epoch, List<GetEffect> effects)
    {
        if (_finished)
            return;

        // The node stays awaited. If it counted as failed, it would not be asked again under the newer ring, and a ring change
        // would make the reads in flight miss their quorum.
        if (refusal == Refusal.StaleEpoch)
        {
            if (epoch > _preferenceList.Epoch && epoch > _awaitedEpoch)
            {
                _awaitedEpoch = epoch;
                effects.Add(new GetEffect.RefreshRing(epoch));
            }

            return;
        }

        // A monotonic read would otherwise repeat a refused repair with every round trip, until its deadline.
        var wasRepairing = _repairing.Remove(from);
        if (wasRepairing)
            _unrepaired.Add(from);
        if (StateOf(from) == State.Asked)
        {
            Set(from, State.Failed);

            // B and C have acknowledged a write. B is down, and C is busy. If C counted as lost, A and D would reply without it.
            if (refusal is not (Refusal.Unreachable or Refusal.Unreadable))
                _busy.Add(from);
        }

        ReadFromAll(effects);
        CheckQuorum(effects);
    }

    /// <summary>A replica has merged what it was sent, and holds at least that.</summary>
    public void OnRepaired(NodeId from, List<GetEffect> effects)
    {
        if (_finished)
            return;

        // A node that was sent several states acknowledges each, and does not hold the result after the first.
        var wasAwaited = _repairing.Remove(from);
        if (!wasAwaited)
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

        // With R = 3 and W = 1, only C has a write. A and B reply without it; C then hands its data to them, and leaves. Their
        // replies would meet the smaller R. So R shrinks only if the read still overlaps every write of the previous rings.
        var overlapsEarlierWrites = needed.R + _quorum.W > _maxPrimaries;
        if (needed.R >= _needed.R || overlapsEarlierWrites)
            _needed = needed;
        _preferenceList = preferenceList;

        // The queries and repairs in flight carry the old epoch and may be refused, so they are sent again. A former primary's
        // reply would take the place of its successor, which would never be asked.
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
        if (_finished || _replied)
            return;
        if (_confirming)
        {
            GiveUpConfirmation(effects);
            return;
        }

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
        if (!_finished && !_replied && _confirming)
            GiveUpConfirmation(effects);
        if (_finished)
            return;
        if (!_replied)
        {
            // A sloppy read now does without the silent primaries. A monotonic read may not: too few primaries are known to hold
            // its result, so the next read could return an older state.
            var isDone = CountsProvisionalReplies() && !_options.Monotonic && IsSloppyQuorumMet(primariesOutstanding: 0);
            Reply(isDone ? GetResult.Done : GetResult.Timeout, effects);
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
            if (state != State.Asked)
                continue;
            var time = _options.Distances.AllowanceFor(node);
            if (time > longest)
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
        var toConfirm = _options.Monotonic ? CopiesNeeded(_preferenceList.Primaries) : 0;
        var forQuorum = Math.Max(_needed.R, _needed.PR);
        var initial = Math.Max(_options.InitialFanout, Math.Max(toConfirm, forQuorum));
        var fanout = _readsAll ? _preferenceList.Primaries.Length : Math.Min(_preferenceList.Primaries.Length, initial);
        while (_states.Count - CountOf(State.Failed) < fanout && NextTarget() is { } next)
            SendRead(next, effects);
    }

    private NodeId? NextTarget()
    {
        if (_states.Count == 0 && _options.Nearest is { } nearest && IsHealthyPrimary(nearest))
            return nearest;

        // Even a slow primary precedes every fallback. A primary that is not asked would count as unreachable, and fallbacks
        // would replace a majority that has an acknowledged write.
        if (FirstIdle(_preferenceList.Primaries) is { } primary)
            return primary;
        return _quorum.Sloppy ? FirstIdle(_preferenceList.Fallbacks) : null;
    }

    private bool IsHealthyPrimary(NodeId node) =>
        _preferenceList.Primaries.Contains(node) && _isReachable(node) && !_options.IsSlow(node);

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

        var isDone = IsQuorumMet(PrimariesOutstanding()) && (_confirming || HasIncludedReplies());

        // A write has reached only A. This read returns it from A and B, and the next one, from B and C, would not.
        if (isDone && _options.Monotonic)
            isDone = Confirmed(effects);
        else if (isDone && _options.PrefersMonotonic)
            isDone = !AwaitsConfirmation(effects);

        if (isDone)
        {
            Reply(GetResult.Done, effects);
            FinishReadRepair(effects);
        }
        else if (!AwaitsAnything)
        {
            Reply(GetResult.QuorumImpossible, effects);
            FinishReadRepair(effects);
        }
    }

    /// <summary>Whether a reply, a repair or a newer ring may still complete the read.</summary>
    private bool AwaitsAnything => CountOf(State.Asked) > 0 || _repairing.Count > 0 || _awaitedEpoch > _preferenceList.Epoch;

    private bool HasIncludedReplies()
    {
        foreach (var node in _options.Includes)
        {
            if (_preferenceList.Primaries.Contains(node) && !HasReplyOf(node))
                return false;
        }

        return true;
    }

    private bool HasReplyOf(NodeId node) => _answers.Exists(known => known.Node == node);

    private bool IsQuorumMet(int primariesOutstanding)
    {
        var answered = PrimariesAnswered();
        if (answered < _needed.PR)
            return false;
        if (answered >= _needed.R)
            return true;
        if (!CountsProvisionalReplies())
            return false;
        if (answered + FallbacksWithData() >= _needed.R)
            return true;
        return IsSloppyQuorumMet(primariesOutstanding);
    }

    /// <summary>Whether fallbacks and incomplete primaries count toward R.</summary>
    private bool CountsProvisionalReplies()
    {
        if (!_quorum.Sloppy)
            return false;
        var required = Math.Min(_needed.R, _needed.Majority);
        var answered = PrimariesAnswered();

        // The required primaries have replied, so the others only supply the rest of a larger R.
        if (answered >= required)
            return true;

        // B and C have acknowledged a write. B is down, and C is slow or busy. If A and D completed the read, it would miss the
        // write although a majority is reachable.
        var reachable = answered + PrimariesOutstanding() + _busy.CountAmong(_preferenceList.Primaries);
        return reachable < required;
    }

    /// <summary>Whether R is met if the empty replies of fallbacks and incomplete primaries count too.</summary>
    private bool IsSloppyQuorumMet(int primariesOutstanding)
    {
        // With R = 3 and W = 1, only C has a write, and is about to reply. D's empty reply would complete the read without it.
        if (primariesOutstanding > 0)
            return false;

        // All primaries are down, and two fallbacks have no copy. They would report every key as absent.
        var answered = PrimariesAnswered();
        if (answered < Math.Max(1, _needed.PR))
            return false;
        return answered + FallbacksAnswered() >= _needed.R;
    }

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
            if (IsAuthoritative(node, answer))
                continue;

            // A has missed a write, and B's copy of it is damaged. Counting B would turn the damage into "not found".
            if (answer.Kind == ReadReplyKind.Unreadable)
                continue;
            if (!withData || answer.Kind == ReadReplyKind.Found)
                count++;
        }

        return count;
    }

    private bool IsAuthoritative(NodeId node, ReadReply answer)
    {
        // B and C have acknowledged a write, and B has since lost its data. A and B would be a quorum without that write.
        if (answer.Provisional)
            return false;

        // Quorums overlap only among the primaries that serve reads.
        if (!_preferenceList.Primaries.Contains(node))
            return false;
        return answer.Kind is ReadReplyKind.Found or ReadReplyKind.NotFound;
    }

    /// <summary>
    /// Whether a reply is merged into the result. A strict read ignores provisional states: a former fallback may still hold a
    /// value that the complete primaries have deleted and reaped.
    /// </summary>
    private bool Uses(ReadReply answer) => answer.Kind == ReadReplyKind.Found && (_quorum.Sloppy || !answer.Provisional);

    /// <summary>Whether enough primaries hold the result for every later read of R to see it. Starts repairs if not.</summary>
    private bool Confirmed(List<GetEffect> effects)
    {
        FixResult();

        // No state is older than the empty one.
        if (_merged.IsEmpty)
            return true;

        // D replaces B, and was sent its copy before this state existed. If only A and B held the result, a later read of the new
        // primaries C and D would return an older state.
        if (IsReplicatedTo(_preferenceList.OldPrimaries) && IsReplicatedTo(_preferenceList.NewPrimaries))
            return true;
        ReadFromAll(effects);
        RepairStale(effects);
        RepairUnasked(effects);
        return false;
    }

    /// <summary>Like <see cref="Confirmed"/> with the opposite result, for a read that must stay available.</summary>
    private bool AwaitsConfirmation(List<GetEffect> effects)
    {
        if (!_confirming)
        {
            // Reads of fewer than a majority need not overlap, and neither do those beside a network partition.
            var readsMajority = Math.Min(_needed.R, PrimariesAnswered()) >= _needed.Majority;
            if (!readsMajority || !AnyPrimaryIsBehind())
                return false;
            effects.Add(new GetEffect.StartHedgeTimer(_options.ReplaceAfter));
        }

        FixResult();
        if (_isConfirmationLate || IsReplicatedTo(_preferenceList.Primaries))
            return false;
        ReadFromAll(effects);
        RepairStale(effects);
        return PrimariesOutstanding() > 0 || _repairing.Count > 0;
    }

    private void GiveUpConfirmation(List<GetEffect> effects)
    {
        if (_options.Monotonic)
            return;
        _isConfirmationLate = true;
        CheckQuorum(effects);
    }

    private bool AnyPrimaryIsBehind() =>
        _answers.Exists(known => IsAuthoritative(known.Node, known.Answer) && !known.Answer.Set.Dominates(_merged));

    /// <summary>Stops merging further replies, and records the primaries that have replied with the result.</summary>
    private void FixResult()
    {
        _confirming = true;
        foreach (var (node, answer) in _answers)
        {
            if (IsAuthoritative(node, answer) && answer.Set.Dominates(_merged))
                _upToDate.Add(node);
        }
    }

    private bool IsReplicatedTo(ImmutableArray<NodeId> primaries) =>
        _upToDate.CountAmong(primaries) >= CopiesNeeded(primaries);

    /// <summary>Repairs the primaries of a moving partition that serve no reads now, but recently did or soon will.</summary>
    private void RepairUnasked(List<GetEffect> effects)
    {
        foreach (var node in _preferenceList.AllPrimaries)
        {
            if (_preferenceList.Primaries.Contains(node))
                continue;
            if (!IsRepairOver(node) && _isReachable(node))
                Repair(node, effects);
        }
    }

    /// <summary>
    /// Runs after the reply: repairs the stale primaries and finishes. With small states, it first waits for all queried nodes.
    /// </summary>
    private void FinishReadRepair(List<GetEffect> effects)
    {
        // C is frozen, and A and B answer each read of a large value. The port releases a read's memory with the reply, and
        // admits the next one. If each read kept its value until C answers, they would fill the heap.
        var mayWait = _answers.TrueForAll(static known => SiblingSetCodec.MaxSize(known.Answer.Set) <= MaxKeptBytes);

        // If two replicas differ, the one that was not asked may be stale too.
        for (var i = 0; mayWait && !_readsAll && i < _answers.Count; i++)
        {
            if (IsStale(_answers[i]))
                ReadFromAll(effects);
        }

        if (mayWait && CountOf(State.Asked) > 0)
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

        // A and B have concurrent changes of a large object. No node has the cells of their merged digest, so a replica that was
        // sent it could never fetch them.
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
        var sufficient = Array.Find(missing, state => own.Context.Join(state.Context).Covers(_merged.Context));
        if (sufficient is not null)
            return [sufficient];

        // A single state would be awaited, and its acknowledgment would count as if the node held the whole result.
        return missing.Length > 1 ? missing : [];
    }

    private bool IsStale((NodeId Node, ReadReply Answer) known)
    {
        if (_merged.IsEmpty)
            return false;

        // A fallback keeps a copy only until its primary has it, so a repair would be wasted there.
        if (!_preferenceList.Primaries.Contains(known.Node))
            return false;
        if (IsRepairOver(known.Node))
            return false;
        return known.Answer.Kind == ReadReplyKind.Unreadable || !known.Answer.Set.Dominates(_merged);
    }

    /// <summary>Whether a node holds the result, or has had a repair that will not be acknowledged.</summary>
    private bool IsRepairOver(NodeId node) => _upToDate.Contains(node) || _unrepaired.Contains(node);

    private void Reply(GetResult result, List<GetEffect> effects)
    {
        Invariant.Check(!_replied, "a read replies once");
        var tally = Tally;
        var isDone = result == GetResult.Done;
        if (isDone)
        {
            Invariant.Check(tally.Primaries >= _needed.PR, "a read is done only with PR primaries");
            Invariant.Check(tally.Primaries + tally.Fallbacks >= _needed.R, "a read is done only with R replies");
            Invariant.Check(!_options.Monotonic || _confirming, "a monotonic read fixes its result before it replies");
        }

        _replied = true;
        effects.Add(new GetEffect.Reply(new GetOutcome(result, isDone ? _merged : SiblingSet.Empty, tally)));
    }

    private void Finish(List<GetEffect> effects)
    {
        Invariant.Check(_replied && !_finished, "a read finishes once, after its reply");
        _finished = true;
        effects.Add(GetEffect.Finish.Instance);
    }
}
