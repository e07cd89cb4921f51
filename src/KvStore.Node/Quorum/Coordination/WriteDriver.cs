using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Calls;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// An entry of a <see cref="QuorumWriteBatch"/> that runs a quorum write. While all goes well, it only counts acknowledgments
/// (<see cref="WriteCount"/>). Otherwise it passes replica replies, ring changes and timeouts to a <see cref="PutOperation"/>,
/// and performs the resulting effects in order. A subclass supplies the data to write and replies to the clients.
/// </summary>
internal abstract class WriteDriver(PreferenceList preferenceList, Quorum quorum)
{
    /// <summary>The correlation tag of the replies to a term check. Subclasses use non-negative tags.</summary>
    private const long CheckTag = -1;

    private WriteCount _count;
    private bool _isCounted;
    private ReplicaMessages.ReplicaMinted? _minted;
    private TimeSpan _mintedAt;
    private Tracking? _tracking;
    private (TermCheckDriver Driver, Action<bool> Done)? _check;

    /// <summary>Its place in its batch.</summary>
    public int Index { get; private set; }

    /// <summary>The address of its own replies and timeouts. A counted write usually needs none.</summary>
    public IActorRef Self => field ??= new TaggedRef(Owner.Self, Index);

    /// <summary>Whether it needs no more messages. The batch then calls <see cref="OnEnded"/>.</summary>
    public bool IsFinished { get; protected set; }

    /// <summary>The preference list with which the write starts.</summary>
    public PreferenceList PreferenceList { get; protected set; } = preferenceList;

    protected QuorumWriteBatch Owner { get; private set; } = null!;

    protected TimeSpan Now => Owner.Now;

    protected RequestContext Node => Owner.Node;

    protected Quorum Quorum => quorum;

    /// <summary>Whether another primary has stored the proposed write.</summary>
    protected bool IsAccepted { get; private set; }

    /// <summary>Whether the write has finished while it was counted, which needs every primary's acknowledgment.</summary>
    protected bool IsOnAllPrimaries { get; private set; }

    /// <summary>Whether the local replica holds the write back until another primary accepts it.</summary>
    protected bool IsProposed => _minted is { Proposal: not null } && !IsAccepted;

    protected Term Term => Mandate?.Term ?? Term.None;

    /// <summary>The term in which the write runs; null if it runs without one.</summary>
    protected abstract Mandate? Mandate { get; }

    /// <summary>The bucket as it was when the write began.</summary>
    protected abstract BucketDefinition Bucket { get; }

    protected abstract TimeSpan Deadline { get; }

    /// <inheritdoc cref="PutOperation.PrimariesFirst"/>
    protected virtual bool PrimariesFirst => false;

    /// <inheritdoc cref="PutOperation.OnlyReads"/>
    protected virtual bool OnlyReads => false;

    public void Join(QuorumWriteBatch owner, int index)
    {
        Owner = owner;
        Index = index;
    }

    public abstract void OnStart();

    public virtual void OnMessage(object message)
    {
        if (_isCounted)
        {
            if (TryCount(message)) return;
            HandOver();
        }
        if (_tracking is not { } tracking) return;
        Track(tracking, message);
        Perform(tracking);
    }

    /// <summary>Cancels its timeouts. Called once, even if it has thrown or has not started.</summary>
    public virtual void OnEnded()
    {
        _check?.Driver.Stop();
        if (_check is not null && _minted is { Proposal: { } unsent })
            _minted.Replica.Tell(new ReplicaMessages.Verdict(PreferenceList.Partition, unsent, ProposalVerdict.Rejected));
        _tracking?.Timers.Stop(Node.Alarms);
    }

    private TimeSpan ReplicaTimeout => Node.Timeouts.Replica + Node.AllowanceForAll(PreferenceList);

    protected void StartWrite()
    {
        _isCounted = WriteCount.Supports(PreferenceList, Node.Self) && Owner.IsHealthy(PreferenceList);
        if (_isCounted)
        {
            _count = new WriteCount(PreferenceList, quorum, hasTerm: Mandate is not null);
            Owner.ReviewBy(Deadline);
            Owner.ReviewBy(Now + ReplicaTimeout);
            Owner.Messages.Mint(this, MintOf(PreferenceList.Epoch, fallbackFor: null));
            return;
        }
        var tracking = BeginTracking();
        tracking.Operation.Start(tracking.Effects);
        Perform(tracking);
    }

    /// <summary>Returns the message that has the local replica assign the write's dot, and store or propose the write.</summary>
    protected abstract object MintOf(RingEpoch epoch, NodeId? fallbackFor);

    /// <summary>Returns the message that carries the write to another replica.</summary>
    protected abstract ReplicaProtocol.StoreReplica StoreOf(RingEpoch epoch, SiblingSet written, NodeId? fallbackFor);

    /// <summary>Records on this node that a primary has missed the write.</summary>
    protected abstract void KeepHint(NodeId primary, SiblingSet written);

    /// <summary>Replies to the clients. Replication to the remaining primaries may continue afterwards.</summary>
    protected abstract void Reply(in PutOutcome outcome);

    protected virtual void OnWriteEnded() => IsFinished = true;

    /// <summary>Forgets a write that has ended as not done, so that another can start.</summary>
    protected void ResetWrite()
    {
        _tracking?.Timers.Stop(Node.Alarms);
        _tracking = null;
        _minted = null;
        _isCounted = false;
    }

    /// <summary>Returns the term for a message to another replica. Fallbacks take no part in terms.</summary>
    protected Term TermOf(NodeId? fallbackFor) => fallbackFor is null ? Term : Term.None;

    /// <summary>Asks a majority whether the term is still current, and passes the result to the callback.</summary>
    protected void CheckTerm(Action<bool> done)
    {
        var driver = new TermCheckDriver(Node, PreferenceList, Mandate!, new TaggedRef(Self, CheckTag));
        _check = (driver, done);
        driver.Start();
        EndCheck(driver.Result);
    }

    private bool TryCount(object message)
    {
        if (_minted is null)
        {
            if (message is not ReplicaMessages.ReplicaMinted minted || !Owner.IsHealthy(PreferenceList)) return false;
            _minted = minted;
            _mintedAt = Now;
            if (PreferenceList.Primaries.Length > 1)
                Owner.Messages.Replicate(this, StoreOf(ToSend(PreferenceList.Epoch), minted.Set, fallbackFor: null));
            return true;
        }
        if (message is not ReplicaProtocol.ReplicaStored ack) return false;
        var steps = _count.OnAck(ack.Node, ack.Durable);
        if ((steps & WriteSteps.Accept) != 0) SendVerdict(ProposalVerdict.Accepted);
        if ((steps & WriteSteps.Reply) != 0)
            Conclude(new PutOutcome(RequestResult.Done, PutReason.None, Refusal.None, _count.Tally, _minted.Dot, _minted.Set));
        IsOnAllPrimaries = (steps & WriteSteps.Finish) != 0;
        IsFinished = IsOnAllPrimaries;
        return steps != WriteSteps.HandOver;
    }

    private void Conclude(in PutOutcome outcome)
    {
        // A discarded proposal leaves no hints, but other primaries may have it. A retry that finds it there is acknowledged, and
        // reads would spread only some of its keys, such as the source of a move.
        if (outcome.Result == RequestResult.Unknown && IsProposed) MarkLacking(Node.Self);
        var mayBeErased = outcome.Result == RequestResult.Done
            && !BucketRenewal.MayAcknowledge(Node.Ring, Bucket, PreferenceList.Epoch);
        if (outcome.Result == RequestResult.Done && !mayBeErased)
            Node.OnWriteAcknowledged?.Invoke(StoreOf(PreferenceList.Epoch, outcome.State!, fallbackFor: null));
        Reply(mayBeErased ? outcome with { Result = RequestResult.Unknown, Reason = PutReason.Timeout } : outcome);
    }

    private void MarkLacking(NodeId primary) =>
        Node.AntiEntropy.Tell(new AntiEntropyActor.MarkDirty(PreferenceList.Partition, primary, LacksWrites: true));

    private RingEpoch ToSend(RingEpoch epoch) => Node.Ring.OldestLike(PreferenceList.Partition, epoch);

    private void HandOver()
    {
        _isCounted = false;
        var tracking = BeginTracking();
        tracking.Operation.Resume(_count, _minted?.Dot, _minted?.Set, Now - _mintedAt, tracking.Effects);
    }

    private Tracking BeginTracking() => _tracking = new Tracking(
        new PutOperation(Node.Self, PreferenceList, quorum, Node.IsRoutable, Deadline - Now, ReplicaTimeout)
        {
            PrimariesFirst = PrimariesFirst,
            OnlyReads = OnlyReads,
            HasTerm = Mandate is not null,
            IsSlow = Node.IsSlow,
            IsOverdue = Node.IsOverdue,
        });

    private void SendVerdict(ProposalVerdict verdict)
    {
        IsAccepted |= verdict == ProposalVerdict.Accepted;
        if (_minted is not { Proposal: { } proposal }) return;
        var message = new ReplicaMessages.Verdict(PreferenceList.Partition, proposal, verdict);
        Owner.Outbox.Tell(_minted.Replica, message, sender: null);
    }

    private void Track(Tracking tracking, object message)
    {
        var operation = tracking.Operation;
        var effects = tracking.Effects;
        switch (message)
        {
            case ReplicaMessages.ReplicaMinted m:
                _minted = m;
                if (m.Proposal is null || !operation.NeedsTermCheck) operation.OnMinted(m.Dot, m.Set, effects);
                else CheckTermOf(tracking, m);
                break;
            case Tagged { Tag: CheckTag } reply:
                _check?.Driver.OnMessage(reply.Answer);
                EndCheck(_check?.Driver.Result);
                break;
            case ReplicaProtocol.ReplicaStored m:
                // Concurrent writes of a key can share a proposal. An acknowledgment during the term check means that another of
                // them got the proposal accepted, so the check is no longer needed.
                EndCheck(isCurrent: true);
                operation.OnAck(m.Node, m.Durable, effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                tracking.RefusedBy = m.Node;
                if (m.Refusal == Refusal.StaleTerm) Mandate?.Revoke();
                if (m.Refusal == Refusal.StaleEpoch) Mandate?.OnNewerRing(m.Epoch);
                operation.OnRefused(m.Node, m.Refusal, m.Epoch, effects);
                break;
            case CurrentRing.RingChanged m when m.Ring.Buckets.Admits(Bucket.Name, PreferenceList.Epoch):
                operation.OnPreferenceList(m.Ring.PreferenceList(PreferenceList.Partition, quorum.N), effects);
                break;
            case CurrentRing.RingChanged:
                // The bucket was dropped or emptied meanwhile, and this write must not appear in its new contents.
                operation.OnTimeout(effects);
                break;
            case Alarm alarm:
                var expired = tracking.Timers.OnAlarm(alarm);
                if (expired == RequestTimers.Timer.Hedge) operation.OnHedge(effects);
                else if (expired == RequestTimers.Timer.Deadline) operation.OnTimeout(effects);
                break;
        }
    }

    private void CheckTermOf(Tracking tracking, ReplicaMessages.ReplicaMinted minted) =>
        CheckTerm(isCurrent => tracking.Operation.OnMinted(minted.Dot, minted.Set, tracking.Effects, isOutdated: !isCurrent));

    private void EndCheck(bool? isCurrent)
    {
        if (isCurrent is null || _check is not var (driver, done)) return;
        _check = null;
        driver.Stop();
        done(isCurrent.Value);
    }

    private void Perform(Tracking tracking)
    {
        for (var i = 0; i < tracking.Effects.Count; i++) Perform(tracking, tracking.Effects[i]);
        tracking.Effects.Clear();
        if (!IsFinished) tracking.Timers.Arm(Node.Alarms, Self);
    }

    private void Perform(Tracking tracking, PutEffect effect)
    {
        switch (effect)
        {
            case PutEffect.Mint mint:
                var request = MintOf(mint.Epoch, mint.FallbackFor);
                // If this node is a fallback, the hint actor records a hint before a plain write is stored.
                if (request is ReplicaMessages.MintReplica { FallbackFor: not null }) Node.Hints.Tell(request, Self);
                else Owner.Outbox.Tell(Node.ReplicaOf(Node.Self, PreferenceList.Partition, mint.Epoch), request, Self);
                break;
            case PutEffect.Send send:
                var replica = Node.ReplicaOf(send.Node, PreferenceList.Partition, send.Epoch);
                Owner.Outbox.Tell(replica, StoreOf(ToSend(send.Epoch), send.Set, send.FallbackFor), Self);
                break;
            case PutEffect.SendVerdict verdict:
                SendVerdict(verdict.Verdict);
                break;
            case PutEffect.StartTimer timer:
                tracking.Timers.StartDeadline(Now + timer.After);
                break;
            case PutEffect.StartHedgeTimer timer:
                tracking.Timers.StartHedge(Now + timer.After);
                break;
            case PutEffect.Reply { Outcome: { Refusal: Refusal.StaleTerm } outcome }:
                // Report a deposed leader as unreachable, so that the origin retries the request.
                Reply(outcome with { Refusal = Refusal.Unreachable });
                break;
            case PutEffect.Reply reply:
                Conclude(reply.Outcome);
                break;
            case PutEffect.RefreshRing refresh:
                Node.RingOwner.Tell(new RingCommands.AwaitEpoch(tracking.RefusedBy, refresh.AtLeast), Self);
                break;
            case PutEffect.LeaveHint hint:
                KeepHint(hint.Primary, hint.Set);
                break;
            case PutEffect.MarkDirty dirty:
                MarkLacking(dirty.Primary);
                break;
            case PutEffect.Finish:
                OnWriteEnded();
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>The state that a counted write does not need.</summary>
    private sealed class Tracking(PutOperation operation)
    {
        private RequestTimers _timers = new();

        public PutOperation Operation => operation;

        public List<PutEffect> Effects { get; } = [];

        public ref RequestTimers Timers => ref _timers;

        public NodeId RefusedBy { get; set; }
    }
}
