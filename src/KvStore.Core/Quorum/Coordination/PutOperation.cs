using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Coordination;

/// <summary>
/// The coordinator's state machine for one quorum write. The local replica assigns the write its unique ID (mints the dot); the
/// resulting sibling set is sent to the other primaries, or to fallbacks for unreachable ones. The operation replies once, then
/// continues until every primary has the write or a hint. The coordinator is a primary or fallback of the key. It does no I/O:
/// the owning actor (the driver) executes the returned effects in order; not thread-safe.
/// <para>In a leader's term, the local replica only proposes the write (<see cref="ProposalRound"/>). It stores the write, and
/// fallbacks and hints get it, only after another primary has acknowledged it. A leader that is cut off cannot tell
/// whether its successor has applied a repetition of the write.</para>
/// <para>Invariants: (1) there is exactly one Reply; (2) Done requires acknowledgments for W distinct primaries, each from the
/// primary or its fallback; PW of them must come from primaries and DW must be durable; while the partition moves, this holds for
/// both the old and the new primaries (<see cref="Quorum.Among"/>); (3) NotDone means that no node stores the write; (4) a node
/// is the fallback for at most one primary; (5) events after Finish, such as late replies, are ignored; (6) with sites, Done
/// requires copies in two of them (<see cref="FallbackChoice"/>); (7) while a majority of the primaries is reachable, Done
/// requires that majority, or W primaries if W is lower.</para>
/// <para>Invariants 2, 6 and 7 concern the copies on other nodes. <c>PutOperationSpec</c> and <c>SiteWriteSpec</c> check them.
/// In the comments, A coordinates, B and C are the other primaries, and D is a fallback.</para>
/// <para>Based on DeCandia et al., "Dynamo" (2007), sections 4.5 and 4.6.</para>
/// </summary>
internal sealed class PutOperation
{
    private readonly NodeId _self;
    private readonly Quorum _quorum;
    private readonly Func<NodeId, bool> _isReachable;
    private readonly TimeSpan _deadline;
    private readonly TimeSpan _hedgeAfter;
    private readonly List<WriteSlot> _slots = [];
    private NodeSet _failed;
    private Refusal _lastRefusal;
    private PreferenceList _preferenceList;
    private Quorum _oldQuorum;
    private Quorum _newQuorum;
    private NodeId? _selfFallbackFor;
    private SiblingSet? _set;
    private Dot? _dot;
    private bool _replied;
    private bool _finished;
    private bool _minting;
    private RingEpoch _awaitedEpoch;
    private ProposalRound? _proposal;

    /// <param name="self">The coordinating node, which must be in the preference list.</param>
    /// <param name="preferenceList">The key's preference list.</param>
    /// <param name="quorum">The required numbers of acknowledgments.</param>
    /// <param name="isReachable">This node's current view of reachability.</param>
    /// <param name="deadline">The remainder of the client's timeout.</param>
    /// <param name="hedgeAfter">The delay before a slow primary gets a fallback, if the quorum is unmet; zero for never.</param>
    public PutOperation(
        NodeId self, PreferenceList preferenceList, Quorum quorum, Func<NodeId, bool> isReachable, TimeSpan deadline,
        TimeSpan hedgeAfter)
    {
        Invariant.Check(preferenceList.IsPrimary(self) || preferenceList.Fallbacks.Contains(self));
        _self = self;
        _preferenceList = preferenceList;
        _quorum = quorum;
        _isReachable = isReachable;
        _deadline = deadline;
        _hedgeAfter = hedgeAfter;
        _oldQuorum = quorum;
        _newQuorum = quorum;
        BuildSlots();
    }

    /// <summary>
    /// Whether it is a batch of commands. Its fallbacks count only while fewer than W primaries are reachable, even if W exceeds
    /// a majority, because the next leader may read from only R primaries.
    /// </summary>
    public bool PrimariesFirst { get; init; }

    /// <summary>Whether it is a batch of reads, which usually replicates nothing, and so may start in one site.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>Whether the write runs in a leader's term.</summary>
    public bool HasTerm
    {
        init => _proposal = value ? new ProposalRound() : null;
    }

    /// <summary>This node's current view of which nodes are slow.</summary>
    public Func<NodeId, bool> IsSlow { get; init; } = static _ => false;

    /// <summary>
    /// Whether a slow node has left an earlier request unanswered for longer than the hedge delay. A write that has met its
    /// quorum does not wait for such a node.
    /// </summary>
    public Func<NodeId, bool> IsOverdue { get; init; } = static _ => false;

    /// <summary>
    /// Whether a majority must confirm the term before the minted write is sent. With three primaries, the leader and the first
    /// one to store the write are a majority. With more, a deposed leader could have its write stored by a primary that has not
    /// seen the newer term, and the write's later timestamp would override the new leader's writes.
    /// </summary>
    public bool NeedsTermCheck => _proposal is not null && _slots.Count > 3;

    /// <summary>The counts of the acknowledgments so far.</summary>
    public OperationTally Tally => new(
        MinAcrossSets(static (_, slot) => slot.PrimaryAcked), _slots.Count(slot => !slot.PrimaryAcked && slot.FallbackAcked),
        MinAcrossSets(static (_, slot) => slot.Durable), _slots.Count(slot => slot.Hinted), _failed.Count);

    /// <summary>Asks the local replica to assign the dot, or replies immediately if the quorum cannot be met.</summary>
    public void Start(List<PutEffect> effects)
    {
        // A write that is minted and then misses its quorum has an unknown outcome. Before that, it is safe to retry.
        if (!CanStart())
        {
            Reply(RequestResult.NotDone, PutReason.QuorumImpossible, Refusal.None, effects);
            Finish(effects);
            return;
        }

        effects.Add(new PutEffect.StartTimer(_deadline));
        Mint(effects);
    }

    /// <summary>Continues a counted write, in place of <see cref="Start"/>. The set is null if it is not minted yet.</summary>
    public void Resume(in WriteCount count, Dot? dot, SiblingSet? set, TimeSpan sinceMinted, List<PutEffect> effects)
    {
        effects.Add(new PutEffect.StartTimer(_deadline));
        _minting = true;
        _dot = dot;
        _set = set;
        _replied = count.HasReplied;
        if (set is null)
            return;
        if (Hedges)
            effects.Add(new PutEffect.StartHedgeTimer(_hedgeAfter - sinceMinted));

        // The first acknowledgment has accepted the proposal. A and B have acknowledged, and C then fails: if the proposal still
        // counted as open, C would get neither a fallback nor a hint.
        if (count.Acks > 0)
            _proposal = null;
        foreach (var slot in _slots)
        {
            count.CopyTo(slot);
            if (slot.Primary != _self)
                _proposal?.OnSent(slot.Primary);
        }
    }

    /// <summary>
    /// Replicates the write once the local replica has minted it, and has logged or proposed it. The local acknowledgment follows
    /// when the write is as durable as configured. If the term check has failed (<paramref name="isOutdated"/>), the proposal is
    /// withdrawn and nothing is sent.
    /// </summary>
    public void OnMinted(Dot dot, SiblingSet set, List<PutEffect> effects, bool isOutdated = false)
    {
        if (_finished || _set is not null)
            return;
        _dot = dot;
        _set = set;

        // A majority has not confirmed the term. A primary that has missed the next election would still store the write.
        if (isOutdated)
        {
            _proposal!.Withdraw(effects);
            return;
        }

        foreach (var slot in _slots)
            Replicate(slot, effects);
        if (Hedges)
            effects.Add(new PutEffect.StartHedgeTimer(_hedgeAfter));
        CheckQuorum(effects);
    }

    /// <summary>Handles an acknowledgment from a replica, including the local one.</summary>
    public void OnAck(NodeId from, bool durable, List<PutEffect> effects)
    {
        if (_finished || _set is null)
            return;
        foreach (var slot in _slots)
            slot.OnAck(from, durable);

        // Any acknowledgment ends the proposal, even a withdrawn one, because a node has stored the write. A local one means that
        // the replica had nothing to hold back, or that another write of the key got their shared proposal accepted.
        if (_proposal is not null)
            Accept(effects);
        else
            CheckQuorum(effects);
    }

    /// <summary>
    /// Handles a replica that refused the write or is unreachable. If it rejected the ring epoch as stale,
    /// <paramref name="epoch"/> is the lowest epoch that it accepts.
    /// </summary>
    public void OnRefused(NodeId from, Refusal refusal, RingEpoch epoch, List<PutEffect> effects)
    {
        if (_finished)
            return;

        // Only the local replica knows whether a proposal was stored, so its refusal decides the outcome.
        if (_proposal is { } proposal && from == _self)
        {
            FinishWithoutLocalStore(proposal, refusal, effects);
            return;
        }

        _proposal?.OnRefused(from, refusal);

        // The replica is healthy, and gets the write again under the newer ring. Marking it as failed would exclude it there.
        if (refusal == Refusal.StaleEpoch)
        {
            OnStaleEpoch(from, epoch, effects);
            return;
        }

        if (from == _self && _set is null)
        {
            // Storage has failed with the write in flight, or this node has stored an earlier attempt as a fallback. After "not
            // done", the client would see a write that it was told had no effect.
            var mayBeStored = refusal is Refusal.OutcomeUnknown or Refusal.HandedOff;
            Reply(mayBeStored ? RequestResult.Unknown : RequestResult.NotDone, PutReason.Refused, refusal, effects);
            Finish(effects);
            return;
        }

        var primary = _slots.Find(slot => slot.Primary == from);
        if (refusal == Refusal.ConditionFailed && primary is { PrimaryPending: true })
        {
            primary.PrimaryPending = false;
            primary.FailedCondition = true;

            // Once B has accepted the write, C gets it as an ordinary merge. Until then, C would only refuse it again.
            if (_proposal is null)
                Replicate(primary, effects);
            CheckQuorum(effects);
            return;
        }

        _failed.Add(from);
        _lastRefusal = refusal;

        // B is down and C is busy. If C counted as unreachable, A and D would complete the write, and a later read of B and C
        // would miss it.
        if (primary is not null && refusal != Refusal.Unreachable)
            primary.PrimaryRefused = true;
        foreach (var slot in _slots)
            Fail(slot, from, effects);
        CheckQuorum(effects);
    }

    /// <summary>Continues with the preference list of a newer ring. Earlier acknowledgments still count.</summary>
    public void OnPreferenceList(PreferenceList preferenceList, List<PutEffect> effects)
    {
        if (_finished || preferenceList.Epoch <= _preferenceList.Epoch)
            return;
        if (_proposal is not null)
        {
            // Defer the new preference list until the proposal is accepted. New primaries have not promised any term, so they
            // would accept the write even from a deposed leader.
            _proposal.NextPreferenceList = preferenceList;
            return;
        }

        var before = _slots.ToArray();
        _preferenceList = preferenceList;
        if (!preferenceList.IsPrimary(_self) && !preferenceList.Fallbacks.Contains(_self))
        {
            GiveUpAfterMove(effects);
            return;
        }

        BuildSlots();
        if (_set is null)
        {
            // Only a refused mint is repeated. One in flight may still succeed, and a batch would then run its commands twice.
            if (!_minting)
                Mint(effects);
            return;
        }

        foreach (var slot in _slots)
        {
            slot.CarryOver(before, preferenceList);
            if (!slot.PrimaryAcked && !slot.FallbackAcked)
                Replicate(slot, effects);
        }

        CheckQuorum(effects);
    }

    /// <summary>
    /// Sends the write to a fallback for each primary that has not acknowledged, if the quorum is still unmet. Once it is met,
    /// stops waiting for slow primaries.
    /// </summary>
    public void OnHedge(List<PutEffect> effects)
    {
        if (_finished || _set is null)
            return;
        if (_replied)
        {
            StopWaitingForSlow(static _ => true, effects);
            CheckQuorum(effects);
            return;
        }

        // Fallbacks know no terms. If one got an open proposal, its hint would deliver the write of a deposed leader.
        if (_proposal is { } proposal)
        {
            ReviewProposal(proposal, effects);
            return;
        }

        if (!_quorum.Sloppy)
            return;
        foreach (var slot in _slots)
        {
            if (slot.Filled || slot.Fallback is not null)
                continue;
            if (NextFallback(slot) is { } node)
                SendToFallback(slot, node, effects);
        }

        // A silent network failure sends no refusal, so only this timer notices that the majority has become unreachable.
        CheckQuorum(effects);
        if (!_replied)
            effects.Add(new PutEffect.StartHedgeTimer(RecheckAfter));
    }

    /// <summary>The deadline has passed.</summary>
    public void OnTimeout(List<PutEffect> effects)
    {
        if (_finished)
            return;
        Reply(RequestResult.Unknown, PutReason.Timeout, Refusal.None, effects);
        if (_set is not null)
        {
            // An open proposal locks its key, and the partition's later writes wait behind it.
            if (_proposal is not null)
                _proposal.Withdraw(effects);
            else
                MarkMissingCopies(effects);
        }

        Finish(effects);
    }

    private bool Hedges => _hedgeAfter > TimeSpan.Zero && (_quorum.Sloppy || _proposal is not null);

    /// <summary>Short, because the failure detector takes most of a request's timeout to give up on a silent node.</summary>
    private TimeSpan RecheckAfter => _hedgeAfter / 5;

    private void OnStaleEpoch(NodeId from, RingEpoch epoch, List<PutEffect> effects)
    {
        if (from == _self)
            _minting = false;
        if (epoch > _preferenceList.Epoch && epoch > _awaitedEpoch)
        {
            _awaitedEpoch = epoch;
            effects.Add(new PutEffect.RefreshRing(epoch));
        }

        // A proposal defers the newer ring, so it cannot succeed once B and C have both refused the epoch. Withdrawing it now
        // frees its key, and lets the origin retry.
        if (_proposal is not null)
            CheckQuorum(effects);
    }

    /// <summary>A primary without the write or a hint would otherwise stay stale until the next periodic exchange.</summary>
    private void MarkMissingCopies(List<PutEffect> effects)
    {
        foreach (var slot in _slots)
        {
            if (!slot.Filled && !slot.Hinted)
                effects.Add(new PutEffect.MarkDirty(slot.Primary));
        }
    }

    private void BuildSlots()
    {
        _slots.Clear();
        _oldQuorum = _quorum.Among(_preferenceList.OldPrimaries.Length);
        _newQuorum = _quorum.Among(_preferenceList.NewPrimaries.Length);
        var mintedFor = _selfFallbackFor;
        _selfFallbackFor = null;
        foreach (var primary in _preferenceList.AllPrimaries)
            _slots.Add(new WriteSlot(primary));
        if (!_preferenceList.IsPrimary(_self))
            AssignOwnCopy(mintedFor);
    }

    /// <summary>A coordinator that is no primary keeps its copy as a fallback, for an unreachable primary if possible.</summary>
    private void AssignOwnCopy(NodeId? mintedFor)
    {
        var replaceable = _slots.Where(slot => _preferenceList.MayReplace(_self, slot.Primary));

        // Only the mint records a hint. If a later ring assigned the copy to another primary, that one would never receive it.
        if (_set is not null)
            replaceable = replaceable.Where(slot => slot.Primary == mintedFor);
        if (replaceable.MinBy(slot => _isReachable(slot.Primary)) is not { } replaced)
            return;
        replaced.Fallback = _self;
        _selfFallbackFor = replaced.Primary;
    }

    /// <summary>Whether enough primaries or fallbacks are reachable to meet the quorum.</summary>
    private bool CanStart()
    {
        if (!_preferenceList.HasNodesFor(_quorum, _self, _isReachable))
            return false;
        if (OnlyReads || !_preferenceList.HasSites)
            return true;

        // A site that is cut off may have W nodes. It would store writes that it can never acknowledge.
        return _preferenceList.HasSitesFor(_quorum, CanReach);
    }

    private bool CanReach(NodeId node) => node == _self || _isReachable(node);

    private void Mint(List<PutEffect> effects)
    {
        _minting = true;
        effects.Add(new PutEffect.Mint(_preferenceList.Epoch, _selfFallbackFor));
    }

    private void Replicate(WriteSlot slot, List<PutEffect> effects)
    {
        if (slot.Primary == _self)
        {
            slot.PrimaryPending = true;
            return;
        }

        slot.FailedCondition = false;

        // The mint stores this node's copy, so it needs no message.
        if (slot.Fallback == _self && !slot.FallbackAcked)
            slot.FallbackPending = true;

        // Only a primary takes part in exchanges. If D coordinated and C stayed silent, D's dirty mark would repair nothing.
        var needsHint = !_preferenceList.IsPrimary(_self) && slot.Fallback != _self;
        if (needsHint)
            LeaveHint(slot, effects);
        if (_isReachable(slot.Primary) && !_failed.Contains(slot.Primary))
        {
            slot.PrimaryPending = true;
            _proposal?.OnSent(slot.Primary);
            effects.Add(new PutEffect.Send(slot.Primary, _preferenceList.Epoch, _set!, FallbackFor: null));
        }
        else if (slot.Fallback is null)
        {
            ReplacePrimary(slot, effects);
        }
    }

    /// <summary>Has the local replica store the proposed write, and continues as a write without a term does.</summary>
    private void Accept(List<PutEffect> effects)
    {
        var nextPreferenceList = _proposal!.NextPreferenceList;
        _proposal = null;
        effects.Add(new PutEffect.SendVerdict(ProposalVerdict.Accepted));

        // A primary that has refused the condition or failed during the proposal would otherwise never be sent the write.
        foreach (var slot in _slots)
        {
            if (slot.FailedCondition)
                Replicate(slot, effects);
            else if (!slot.Pending && !slot.Filled)
                ReplacePrimary(slot, effects);
        }

        if (nextPreferenceList is null)
            CheckQuorum(effects);
        else
            OnPreferenceList(nextPreferenceList, effects);
    }

    /// <summary>Decides whether to keep waiting for the primaries that have not answered a proposal.</summary>
    private void ReviewProposal(ProposalRound proposal, List<PutEffect> effects)
    {
        if (proposal.IsWithdrawn)
            return;
        if (proposal.IsHopeless(_isReachable, IsSlow))
            proposal.Withdraw(effects);
        else
            effects.Add(new PutEffect.StartHedgeTimer(RecheckAfter));
    }

    /// <summary>Finishes because the local replica has refused the write, or has discarded the proposal.</summary>
    private void FinishWithoutLocalStore(ProposalRound proposal, Refusal refusal, List<PutEffect> effects)
    {
        if (refusal is Refusal.OutcomeUnknown or Refusal.HandedOff)
        {
            // B has stored the write, but its acknowledgment is lost. After "not done", the origin would retry without a search
            // for this attempt, and apply the write twice. "Unreachable" makes it repeat the write in a higher term.
            Reply(RequestResult.Unknown, PutReason.Refused, Refusal.Unreachable, effects);
        }
        else
        {
            // The local replica refuses every rejected proposal alike. The origin needs the reason of the other primaries.
            Reply(RequestResult.NotDone, PutReason.Refused, _set is null ? refusal : proposal.Refusal, effects);
        }

        Finish(effects);
    }

    private void ReplacePrimary(WriteSlot slot, List<PutEffect> effects)
    {
        // C is down, so D would get the write. B then refuses the term, and the result is "not done", but D delivers it later.
        if (_proposal is not null)
            return;
        if (_quorum.Sloppy && NextFallback(slot) is { } node)
            SendToFallback(slot, node, effects);
        else if (slot.Primary != _self)
            LeaveHint(slot, effects);
    }

    private void LeaveHint(WriteSlot slot, List<PutEffect> effects)
    {
        if (slot.Hinted)
            return;
        slot.Hinted = true;
        effects.Add(new PutEffect.LeaveHint(slot.Primary, _set!));
    }

    private void SendToFallback(WriteSlot slot, NodeId node, List<PutEffect> effects)
    {
        Invariant.Check(_proposal is null, "fallbacks get only an accepted write");

        // One acknowledgment would fill two slots, so that a single copy counted twice toward W.
        foreach (var other in _slots)
            Invariant.Check(other.Fallback != node, "a node is the fallback for at most one primary");
        slot.Fallback = node;
        slot.FallbackPending = true;
        effects.Add(new PutEffect.Send(node, _preferenceList.Epoch, _set!, slot.Primary));
    }

    private NodeId? NextFallback(WriteSlot slot) => _preferenceList.FallbackFor(
        slot.Primary, _slots, node => node != _self && !_failed.Contains(node) && _isReachable(node), IsSlow);

    private void Fail(WriteSlot slot, NodeId from, List<PutEffect> effects)
    {
        if (slot.Primary == from && slot.PrimaryPending)
        {
            slot.PrimaryPending = false;
            if (slot.Fallback is null && _set is not null)
                ReplacePrimary(slot, effects);
        }
        else if (slot.Fallback == from && slot.FallbackPending)
        {
            slot.FallbackPending = false;
            slot.Fallback = null;
            if (!slot.PrimaryPending && !slot.PrimaryAcked)
                ReplacePrimary(slot, effects);
        }
    }

    /// <summary>
    /// Finishes because this node no longer replicates the key. A write minted under the old ring spreads from the nodes that
    /// have it.
    /// </summary>
    private void GiveUpAfterMove(List<PutEffect> effects)
    {
        // The local replica has not answered the mint yet. It may have stored the write, which the move would then carry along.
        var mayBeStored = _set is not null || _minting;
        Reply(mayBeStored ? RequestResult.Unknown : RequestResult.NotDone, PutReason.Refused, Refusal.StaleEpoch, effects);
        Finish(effects);
    }

    private void CheckQuorum(List<PutEffect> effects)
    {
        // An open proposal has no outcome yet. Even if all other primaries have refused it, the local replica may store it for
        // another write that shares it.
        if (_proposal is { } proposal)
        {
            if (proposal.Awaited.Count == 0)
                ReviewProposal(proposal, effects);
            // The new leader may be waiting for this proposal to end, so a deposed leader waits only briefly for a slow primary.
            else if (proposal.Refusal == Refusal.StaleTerm && proposal.Awaited.All(IsSlow))
                effects.Add(new PutEffect.StartHedgeTimer(_hedgeAfter / 10));
            return;
        }

        if (!_replied && IsDone())
            Reply(RequestResult.Done, PutReason.None, Refusal.None, effects);
        else if (!_replied && !StillPossible())
            Reply(RequestResult.Unknown, PutReason.QuorumImpossible, _lastRefusal, effects);
        if (_replied)
            StopWaitingForSlow(IsOverdue, effects);

        // C may fail after A and B have met the quorum. If the operation had finished, C would get no fallback or hint.
        if (_slots.Exists(static slot => slot.Pending))
            return;
        if (AwaitsRing)
            return;

        // This node keeps no hint for itself, if its own store has failed.
        MarkMissingCopies(effects);
        Finish(effects);
    }

    /// <summary>Whether a replica has reported a newer ring, whose primaries may yet need the write.</summary>
    private bool AwaitsRing => _awaitedEpoch > _preferenceList.Epoch;

    private bool IsDone()
    {
        if (!MeetsQuorum(static (put, slot) => put.IsFilled(slot), static quorum => quorum.W))
            return false;
        if (!MeetsQuorum(static (_, slot) => slot.PrimaryAcked, static quorum => quorum.PW))
            return false;
        if (!MeetsQuorum(static (put, slot) => slot.Durable && put.IsFilled(slot), static quorum => quorum.DW))
            return false;

        // A and B are in one site, and acknowledge first. If that site is then lost, so is the write.
        return SpansSites(orPending: false);
    }

    /// <summary>
    /// Treats the selected slow primaries as unreachable, so that answered writes do not pile up in memory while a disk hangs.
    /// </summary>
    private void StopWaitingForSlow(Func<NodeId, bool> isSelected, List<PutEffect> effects)
    {
        foreach (var slot in _slots)
        {
            if (!slot.PrimaryPending || slot.Primary == _self)
                continue;
            if (!IsSlow(slot.Primary) || !isSelected(slot.Primary))
                continue;
            _failed.Add(slot.Primary);
            Fail(slot, slot.Primary, effects);
        }
    }

    /// <summary>Whether the quorum is met if all pending nodes acknowledge. If not, waiting only delays the client.</summary>
    private bool StillPossible()
    {
        if (AwaitsRing)
            return true;
        if (!SpansSites(orPending: true))
            return false;
        if (!MeetsQuorum(static (put, slot) => put.MayBeFilled(slot), static quorum => quorum.W))
            return false;
        if (!MeetsQuorum(static (_, slot) => slot.PrimaryAcked || slot.PrimaryPending, static quorum => quorum.PW))
            return false;
        return MeetsQuorum(
            static (put, slot) => put.MayBeFilled(slot) && (slot.Durable || slot.Pending), static quorum => quorum.DW);
    }

    /// <summary>
    /// Whether a slot counts toward W. A write without a sloppy quorum counts only primaries, although a fallback coordinator
    /// still keeps its copy as a hint.
    /// </summary>
    private bool IsFilled(WriteSlot slot) => CountsFallbacks ? slot.Filled : slot.PrimaryAcked;

    private bool MayBeFilled(WriteSlot slot) =>
        IsFilled(slot) || (MayCountFallbacks ? slot.Filled || slot.Pending : slot.PrimaryPending);

    /// <summary>Whether fallbacks count now, or will once the pending primaries have acknowledged.</summary>
    private bool MayCountFallbacks => CountsFallbacks
        || (_quorum.Sloppy && MeetsQuorum(static (_, slot) => slot.PrimaryAcked || slot.PrimaryPending, RequiredPrimaries));

    private bool SpansSites(bool orPending) =>
        !_preferenceList.HasSites || WriteSlot.SpanSites(_slots, _preferenceList, _quorum, orPending);

    private bool CountsFallbacks
    {
        get
        {
            if (!_quorum.Sloppy)
                return false;

            // The required primaries have the write, so fallbacks only supply the rest of a larger W.
            if (MeetsQuorum(static (_, slot) => slot.PrimaryAcked, RequiredPrimaries))
                return true;

            // B and C are slow, so the hedge sends the write to D. If A and D completed it, a read of B and C would miss an
            // acknowledged write although no node was unreachable.
            return !ReachesRequiredPrimaries;
        }
    }

    private bool ReachesRequiredPrimaries => MeetsQuorum(
        static (put, slot) => slot.HasPrimaryReplied || (slot.PrimaryPending && put.CanReach(slot.Primary)), RequiredPrimaries);

    private Func<Quorum, int> RequiredPrimaries =>
        PrimariesFirst ? static quorum => quorum.W : static quorum => Math.Min(quorum.W, quorum.Majority);

    /// <summary>Whether enough slots count in both the old and the new set of primaries, whose quorums may differ.</summary>
    private bool MeetsQuorum(Func<PutOperation, WriteSlot, bool> counts, Func<Quorum, int> needed)
    {
        var (old, @new) = CountPerSet(counts);
        if (old < needed(_oldQuorum))
            return false;
        if (!_preferenceList.IsMoving)
            return true;

        // D replaces C, and has already been sent its copy of the key. If A and C completed the write, a read of B and D after
        // the move would miss it.
        return @new >= needed(_newQuorum);
    }

    private int MinAcrossSets(Func<PutOperation, WriteSlot, bool> counts)
    {
        var (old, @new) = CountPerSet(counts);
        return _preferenceList.IsMoving ? Math.Min(old, @new) : old;
    }

    /// <summary>Counts the matching slots among the old and the new primaries. Static predicates avoid allocations.</summary>
    private (int Old, int New) CountPerSet(Func<PutOperation, WriteSlot, bool> counts)
    {
        var old = 0;
        var @new = 0;
        foreach (var slot in _slots)
        {
            if (!counts(this, slot))
                continue;
            if (_preferenceList.OldPrimaries.Contains(slot.Primary))
                old++;
            if (_preferenceList.IsMoving && _preferenceList.NewPrimaries.Contains(slot.Primary))
                @new++;
        }

        return (old, @new);
    }

    private void Reply(RequestResult result, PutReason reason, Refusal refusal, List<PutEffect> effects)
    {
        // Replication continues after the reply. A later timeout must not report an acknowledged write as unknown.
        if (_replied)
            return;
        Invariant.Check(!_finished, "a finished write has no further effect");
        Invariant.Check(result != RequestResult.Done || _proposal is null, "only an accepted write is done");
        Invariant.Check(result != RequestResult.NotDone || _set is null || _proposal is not null, "not done means not stored");
        _replied = true;
        effects.Add(new PutEffect.Reply(new PutOutcome(result, reason, refusal, Tally, _dot, _set)));
    }

    private void Finish(List<PutEffect> effects)
    {
        Invariant.Check(!_finished, "a write finishes once");
        Invariant.Check(_replied, "a write finishes only after its reply");
        _finished = true;
        effects.Add(PutEffect.Finish.Instance);
    }
}
