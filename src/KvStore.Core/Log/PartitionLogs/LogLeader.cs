using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Paxos;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The Multi-Paxos proposer of a partition, with one open slot at a time. It runs all waiting calls on its own member's rows, and
/// proposes the resulting rows. A batch that changes nothing needs only a confirmation that no higher ballot exists.
/// <para>Safety does not depend on a unique leader: any member may lead at any time, and two leaders only delay each other. Owned
/// by a <see cref="PartitionLog"/>; not thread-safe.</para>
/// <para>Invariants: (1) a ballot carries one batch for each slot; (2) before it runs a call, the leader has applied every slot
/// that a member of its majority has, and has finished the open slot; (3) no result, not even a failed condition, is reported
/// before its batch is chosen or confirmed; (4) a ballot is used only while the partition has its epoch.</para>
/// </summary>
internal sealed class LogLeader(
    LogMember member, CatchUp catchUp, PeerProgress peers, BallotSource ballots, OutboxRelay outbox, HeldReplies held,
    LogOptions options, LogOutput output)
{
    private static readonly TimeSpan ShortestBackoff = TimeSpan.FromMilliseconds(5);

    /// <summary>The end of a stall of the engine is no event, so it is polled.</summary>
    private static readonly TimeSpan DiskPause = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<NodeId, LogMessage.Promise> _promises = [];
    private AppendGathering? _appends;
    private Stage _stage;
    private Ballot _ballot;
    private Ballot _highest;
    private LogRound? _round;
    private BatchEvaluation? _evaluation;
    private ulong _confirmations;
    private TimeSpan _retryAt;
    private TimeSpan _backoff;
    private TimeSpan _preparedAt;

    /// <summary>The epoch of a ring that was too old to prepare under, until the next one arrives.</summary>
    private RingEpoch? _outdated;

    /// <summary>The highest slot that the majority for this ballot reports as applied or open.</summary>
    private ulong _inheritedSlot;

    /// <summary>The last slot that was proposed with this ballot.</summary>
    private ulong _proposedSlot;

    private enum Stage
    {
        Following,
        Preparing,

        /// <summary>A majority has promised, and the leader's member is catching up with it.</summary>
        Recovering,
        Ready,
        Evaluating,
        Proposing,
        Confirming,
    }

    public CallQueue Calls { get; } = new(output);

    /// <summary>Whether this node has a ballot, or is about to get one.</summary>
    public bool IsActive => _stage != Stage.Following || Calls.HasWaiting;

    /// <summary>Whether it has finished recovery, and knows of no higher ballot.</summary>
    public bool IsLeading => _stage >= Stage.Ready;

    public bool IsConfirming => _stage == Stage.Confirming;

    /// <summary>Whether the next batch seals the log. The log sets it once the new primaries have caught up.</summary>
    public bool ShouldSeal { get; set; }

    public TimeSpan? NextTick => Times.Earliest(
        Calls.NextTick, _round?.NextTick, _stage is Stage.Following or Stage.Ready && Calls.HasWaiting ? _retryAt : null);

    public void OnPromise(NodeId from, LogMessage.Promise promise)
    {
        if (_stage is not (Stage.Preparing or Stage.Recovering) || promise.Ballot != _ballot) return;
        _promises[from] = promise;
        if (_stage == Stage.Preparing && _round!.Vote(from)) (_stage, _round) = (Stage.Recovering, null);
    }

    public void OnAccepted(NodeId from, LogMessage.Accepted accepted, in LogView view)
    {
        if (_round?.Message is not LogMessage.Accept accept || accepted.Ballot != _ballot
            || accepted.Applied.Slot + 1 != accept.Slot || !_round.Vote(from))
            return;
        member.Learn(accept.Slot, _ballot, view.Now);
        // Members in other sites serve reads, and would take over if they waited for a round trip more.
        var isUrgent = accept.Batch.IsVerified || accept.Batch.IsLarge || view.List.HasSites;
        peers.AnnounceAt(isUrgent ? view.Now : view.Now + options.CommitAfter);
        Invariant.Check(member.State.Applied.Slot == accept.Slot);
        _appends?.OnChosen(view.Now);
        EndBatch(view.Now);
    }

    public void OnConfirmed(NodeId from, LogMessage.Confirmed confirmed, TimeSpan now)
    {
        if (_round?.Message is LogMessage.Confirm confirm && (confirmed.Ballot, confirmed.Round) == (_ballot, confirm.Round)
            && _round.Vote(from))
            EndBatch(now);
    }

    public void OnRejected(NodeId from, LogMessage.Rejected rejected, in LogView view)
    {
        if (rejected.Promised > _highest) _highest = rejected.Promised;
        if (_stage == Stage.Following || rejected.Ballot != _ballot) return;
        if (rejected.Promised.Epoch > view.Ring.Epoch)
            output.Effects.Add(new LogEffect.RefreshRing(from, rejected.Promised.Epoch));
        BackOff(view);
    }

    public void OnEvaluated(BatchEvaluation evaluation, in LogView view)
    {
        if (evaluation != _evaluation || _stage != Stage.Evaluating) return;
        if (evaluation.RowsVersion != member.RowsVersion || Calls.HasAnswered())
        {
            Calls.Requeue();
            (_stage, _evaluation) = (Stage.Ready, null);
            return;
        }
        Calls.Requeue(except: evaluation.Results.Count);
        if (evaluation.Batch is { } batch)
        {
            Calls.OnProposed(evaluation.Results);
            Propose(batch, view);
        }
        else
            Begin(
                Stage.Confirming, new LogMessage.Confirm(_ballot, ++_confirmations), LogQuorums.ToConfirm(view, member.State),
                bytes: 0, view);
    }

    /// <summary>Ends a batch whose rows could not be read. Its calls wait if another member can run them.</summary>
    public void OnUnreadable(BatchEvaluation evaluation, bool canRelay)
    {
        if (evaluation != _evaluation || _stage != Stage.Evaluating) return;
        if (!canRelay) Calls.FailBatch(CommandFailure.TooFewPrimaries);
        Calls.Requeue();
        (_stage, _evaluation) = (Stage.Ready, null);
    }

    public void StepDown()
    {
        Calls.Requeue();
        _promises.Clear();
        (_stage, _round, _evaluation) = (Stage.Following, null, null);
    }

    /// <summary>Gives up a ballot that is obsolete. Called before each event.</summary>
    public void Check(in LogView view)
    {
        if (_outdated < view.Ring.Epoch) (_outdated, _retryAt, _backoff) = (null, view.Now, TimeSpan.Zero);
        if (_stage == Stage.Following) return;
        if (_ballot.Epoch != view.Epoch)
        {
            StepDown();
            _retryAt = view.Now;
        }
        else if (member.State.Promised > _ballot || member.State.Agenda.Epoch > view.Ring.Epoch) BackOff(view);
        else if (_round?.Message is LogMessage.Accept accept && member.State.Applied.Slot >= accept.Slot) StepDown();
        else if (_stage >= Stage.Ready && !member.State.IsComplete) StepDown();
    }

    /// <summary>Takes the next step, if there is one. Called after the events of a pass.</summary>
    public void Advance(in LogView view)
    {
        Check(view);
        Calls.FailOverdue(view.Now, _backoff > TimeSpan.Zero ? CommandFailure.Contention : CommandFailure.TooFewPrimaries);
        if (Calls.HasWaiting && !CanWin(view)) Calls.FailWaiting(CommandFailure.TooFewPrimaries);
        if (_stage is Stage.Preparing or Stage.Recovering && !Calls.HasWaiting) StepDown();
        if (_stage == Stage.Following && Calls.HasWaiting && view.Now >= _retryAt) Prepare(view);
        if (_stage == Stage.Recovering) Recover(view);
        if (_stage == Stage.Ready && Calls.HasWaiting) BeginBatch(view);
        if (view.Now >= _round?.NextTick) _round.Send(view, options, output);
    }

    /// <summary>
    /// Returns the member that should run the calls while this one backs off, or null. A busy leader preempts in one round, and a
    /// new one needs two or three for a batch, so calls that stayed here could starve. The promise that this member has given
    /// since its own attempt shows that the rival is alive. One that is behind would hold the calls until it has caught up.
    /// </summary>
    public NodeId? Rival(in LogView view) =>
        _stage == Stage.Following && _backoff > TimeSpan.Zero && view.Now < _retryAt
        && member.State.Promised is var promised && promised > _ballot && view.IsHealthy(promised.Node)
        && !peers.IsBehind(promised.Node)
            ? promised.Node
            : null;

    /// <summary>Whether a majority is reachable.</summary>
    public bool CanWin(in LogView view)
    {
        var isReachable = view.IsReachable;
        foreach (var node in view.List.AllPrimaries)
        {
            if (!isReachable(node))
                return LogQuorums.ToAccept(view, member.State).IsMajority(view.List.AllPrimaries.Where(isReachable).ToHashSet());
        }
        return true;
    }

    private void Prepare(in LogView view)
    {
        var seen = member.State.Promised > _highest ? member.State.Promised : _highest;
        if (seen.Epoch > view.Ring.Epoch || member.State.Agenda.Epoch > view.Ring.Epoch)
        {
            // Only a newer ring helps. It arrives as an event.
            if (member.State.Agenda.Epoch > view.Ring.Epoch && view.Ring.Contains(seen.Node))
                output.Effects.Add(new LogEffect.RefreshRing(seen.Node, member.State.Agenda.Epoch));
            (_retryAt, _outdated) = (view.Now + options.ResendAfter, view.Ring.Epoch);
            return;
        }
        // No call has arrived for a while, so the competition is over.
        if (view.Now >= _retryAt + options.TakeOverAfter) _backoff = TimeSpan.Zero;
        (_ballot, _preparedAt) = (ballots.Next(view.Epoch, seen), view.Now);
        (_inheritedSlot, _proposedSlot) = (0, 0);
        Invariant.Check(_promises.Count == 0, "promises count only for their own ballot");
        Begin(Stage.Preparing, new LogMessage.Prepare(_ballot), LogQuorums.ToPrepare(view, member.State), bytes: 0, view);
    }

    /// <summary>
    /// Waits for the slots that the promises report. If that takes long, their member may have stalled, and a majority that is
    /// not ahead is enough: it has the missing batch in its open slot.
    /// </summary>
    private void Recover(in LogView view)
    {
        var applied = member.State.Applied.Slot;
        var voters = _promises.Keys.Where(node => _promises[node].Applied.Slot <= applied).ToHashSet();
        if (!member.State.IsComplete || !LogQuorums.ToPrepare(view, member.State).IsMajority(voters)) return;
        if (voters.Count < _promises.Count && catchUp.IsBehind && !catchUp.IsOverdue(view.Now)) return;
        _inheritedSlot = voters.Max(node => _promises[node].Applied.Slot + (_promises[node].OpenBallot.IsNone ? 0u : 1u));
        var open = _promises.Values.Where(promise => promise.Applied.Slot == applied).MaxBy(promise => promise.OpenBallot)?.Open;
        _promises.Clear();
        _stage = Stage.Ready;
        if (open?.Follows(member.State) == false)
        {
            // Its member has another history, which its next promise will show.
            BackOff(view);
            return;
        }
        if (open is not null) Propose(open, view);
    }

    private void BeginBatch(in LogView view)
    {
        if (Calls.Waiting[0].Function is AppendEvents) _appends ??= new AppendGathering();
        if (member.IsDiskBehind(view)) _retryAt = view.Now + DiskPause;
        // The replies of the awaited sources may depend on this batch's pickup.
        else if (_appends?.DelayOf(Calls.Waiting, view.Now) is { } until && !outbox.HasMoreToSend) _retryAt = until;
        else
        {
            _appends?.OnBegun(Calls.Waiting, view.Now);
            Evaluate(view);
        }
    }

    private void Evaluate(in LogView view)
    {
        Invariant.Check(member.State.IsComplete, "calls run on complete rows");
        Invariant.Check(member.State.Applied.Slot >= _inheritedSlot, "calls run only after recovery");
        // Reads would wait behind a batch that cannot be chosen.
        var isReadOnly = !CanStore(view);
        if (isReadOnly) Calls.FailChanges(CommandFailure.TooFewPrimaries);
        else if (LogQuorums.IsInOneSite(view, member.State)) Calls.FailRequested(CommandFailure.TooFewPrimaries);
        if (!Calls.HasWaiting) return;
        var seal = ShouldSeal || LogQuorums.IsSealed(view, member.State) ? LogQuorums.SealOf(view.List) : 0;
        _evaluation = new BatchEvaluation(Calls.BeginBatch(options.MaxBatchCalls), member, view, seal, options)
        {
            NeedsBatch = ShouldSeal && !isReadOnly,
            IsReadOnly = isReadOnly,
            Leader = _ballot,
            Pickup = outbox.Pickup(view.Now),
        };
        _stage = Stage.Evaluating;
        output.Effects.Add(new LogEffect.Evaluate(_evaluation));
    }

    /// <summary>Whether a majority remains without the members whose full disks keep them from catching up.</summary>
    private bool CanStore(in LogView view)
    {
        if (view.IsFull is not { } isFull) return true;
        var (members, able) = (view.List.AllPrimaries, 0UL);
        for (var i = 0; i < members.Length; i++)
        {
            var node = members[i];
            if (node == output.Self || (view.IsReachable(node) && (!isFull(node) || peers.IsClose(node)))) able |= 1UL << i;
        }
        return LogQuorums.ToAccept(view, member.State).IsMajority(members, able);
    }

    private void Propose(LogBatch batch, in LogView view)
    {
        Invariant.Check(member.State.Applied.Slot >= _proposedSlot, "a ballot carries one batch for each slot");
        _proposedSlot = member.State.Applied.Slot + 1;
        Begin(
            Stage.Proposing, new LogMessage.Accept(_ballot, _proposedSlot, batch, member.ChosenAt, peers.NeededByMembers(view)),
            LogQuorums.ToAccept(view, member.State, batch.Agenda.Seal), batch.Encoded.Length, view);
    }

    private void Begin(Stage stage, LogMessage message, Electorate voters, int bytes, in LogView view)
    {
        Invariant.Check(_round is null, "one round is in flight at a time");
        Invariant.Check(_ballot.Epoch == view.Epoch, "a ballot is used only while the partition has its epoch");
        var pause = new TimeSpan(options.ResendAfter.Ticks * (1 + (bytes >> 20)));
        (_stage, _round) = (stage, new LogRound(message, view.List.AllPrimaries, voters, pause));
        _round.Send(view, options, output);
    }

    private void EndBatch(TimeSpan now)
    {
        Invariant.Check(_round is { HasMajority: true }, "results are reported only when chosen or confirmed");
        Calls.EndBatch(_evaluation?.Results ?? []);
        if (_evaluation is not null)
        {
            (_backoff, _retryAt) = (TimeSpan.Zero, TimeSpan.Zero);
            if (_evaluation.Warnings is { } warnings) output.Effects.Add(new LogEffect.Warn(warnings));
            outbox.OnBatch(_evaluation, now);
            held.OnBatch(_evaluation.Batch, Calls, now);
        }
        (_stage, _round, _evaluation) = (Stage.Ready, null, null);
    }

    /// <summary>
    /// Steps down. The first retry is immediate, because the ballot may merely be old, unless all calls are another member's.
    /// Later ones wait for a random time that is at least of the order of a round, so that the other leader can finish however
    /// slow the disks are.
    /// </summary>
    private void BackOff(in LogView view)
    {
        StepDown();
        var round = view.Now - _preparedAt < options.LongestPause ? view.Now - _preparedAt : options.LongestPause;
        var isFirst = _backoff == TimeSpan.Zero;
        _backoff = !Calls.HasWaiting ? TimeSpan.Zero
            : isFirst ? ShortestBackoff
            : Times.Longest(round, _backoff < options.ResendAfter ? 2 * _backoff : _backoff);
        _retryAt = isFirst && !Calls.AreRelayed ? view.Now : view.Now + _backoff * (0.5 + view.Random % 1024 / 1024.0);
    }
}
