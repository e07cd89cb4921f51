using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Calls;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Node.RingOwner;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// The base of the requests that run a quorum write. It passes replica replies, ring changes and timeouts to a
/// <see cref="PutOperation"/>, performs the resulting effects in order, and finishes with the operation. A subclass
/// supplies the data to write and replies to the clients.
/// </summary>
internal abstract class WriteDriver(
    RequestContext context, PreferenceList preferenceList, Quorum quorum, BucketName bucket, Mandate? mandate)
    : QuorumRequest
{
    /// <summary>The correlation tag of the replies to a term check. Subclasses use non-negative tags.</summary>
    private const long CheckTag = -1;

    private readonly List<PutEffect> _effects = [];
    private PutOperation _operation = null!;
    private NodeId _refusedBy;
    private ReplicaProtocol.StoreReplica? _toPrimaries;
    private (IActorRef Replica, Proposal? Proposal) _minted;
    private (TermCheckDriver Driver, Action<bool> Done)? _check;
    private RequestTimers _timers = new();

    protected TimeSpan Now => context.Alarms.Now;

    protected RequestContext Node => context;

    protected Quorum Quorum => quorum;

    /// <summary>The term in which the write runs; null if it runs without one.</summary>
    protected Mandate? Mandate => mandate;

    protected Term Term => mandate?.Term ?? Term.None;

    /// <summary>The preference list with which the write starts.</summary>
    protected PreferenceList PreferenceList { get; set; } = preferenceList;

    protected void StartWrite(TimeSpan timeout, bool primariesFirst, NodeId origin)
    {
        _operation = new PutOperation(context.Self, PreferenceList, quorum, context.Reaches, timeout, context.Timeouts.Replica)
        {
            PrimariesFirst = primariesFirst,
            HasTerm = mandate is not null,
            IsSlow = context.IsSlow,
            IsOverdue = context.IsOverdue,
            Origin = origin,
        };
        _operation.Start(_effects);
        Perform();
    }

    /// <summary>Asks the local replica to assign the write's dot, and to store or propose the write.</summary>
    protected abstract void Mint(PutEffect.Mint mint);

    /// <summary>Returns the message that carries the write to another replica.</summary>
    protected abstract ReplicaProtocol.StoreReplica MessageOf(PutEffect.Send send);

    /// <summary>Records on this node that a primary has missed the write.</summary>
    protected abstract void KeepHint(NodeId primary, SiblingSet written);

    /// <summary>Replies to the clients. Replication to the remaining primaries may continue afterwards.</summary>
    protected abstract void Reply(PutOutcome outcome);

    /// <summary>Returns the term for a message to another replica. Fallbacks take no part in terms.</summary>
    protected Term TermOf(PutEffect.Send send) => send.FallbackFor is null ? Term : Term.None;

    /// <summary>Asks a majority whether the term is still current, and passes the result to the callback.</summary>
    protected void CheckTerm(Action<bool> done)
    {
        var driver = new TermCheckDriver(context, PreferenceList, mandate!, new TaggedRef(Self, CheckTag));
        _check = (driver, done);
        driver.Start();
        EndCheck(driver.Result);
    }

    public override void OnEnded()
    {
        _check?.Driver.Stop();
        if (_check is not null && _minted.Proposal is { } unsent)
            _minted.Replica.Tell(new ReplicaMessages.Verdict(unsent, ProposalVerdict.Rejected));
        _timers.Stop(context.Alarms);
    }

    public override void OnMessage(object message)
    {
        switch (message)
        {
            case ReplicaMessages.ReplicaMinted m:
                _minted = (m.Replica, m.Proposal);
                if (m.Proposal is null || !_operation.NeedsTermCheck) _operation.OnMinted(m.Dot, m.Set, _effects);
                else CheckTermOf(m);
                break;
            case Tagged { Tag: CheckTag } reply:
                _check?.Driver.OnMessage(reply.Answer);
                EndCheck(_check?.Driver.Result);
                break;
            case ReplicaProtocol.ReplicaStored m:
                // Concurrent writes of a key can share a proposal. An acknowledgment during the term check means that another of
                // them got the proposal accepted, so the check is no longer needed.
                EndCheck(isCurrent: true);
                _operation.OnAck(m.Node, m.Durable, _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                _refusedBy = m.Node;
                if (m.Refusal == Refusal.StaleTerm) mandate?.Revoke();
                _operation.OnRefused(m.Node, m.Refusal, m.Epoch, _effects);
                break;
            case CurrentRing.RingChanged m when m.Ring.Buckets.Admits(bucket, PreferenceList.Epoch):
                _operation.OnPreferenceList(m.Ring.PreferenceList(PreferenceList.Partition, quorum.N), _effects);
                break;
            case CurrentRing.RingChanged:
                // The bucket was dropped or emptied meanwhile, and this write must not appear in its new contents.
                _operation.OnTimeout(_effects);
                break;
            case Alarm alarm:
                var expired = _timers.OnAlarm(alarm);
                if (expired == RequestTimers.Timer.Hedge) _operation.OnHedge(_effects);
                else if (expired == RequestTimers.Timer.Deadline) _operation.OnTimeout(_effects);
                break;
        }
        Perform();
    }

    private ReplicaProtocol.StoreReplica SharedMessageOf(PutEffect.Send send) => send.FallbackFor is not null ? MessageOf(send)
        : _toPrimaries?.Epoch == send.Epoch ? _toPrimaries
        : _toPrimaries = MessageOf(send);

    private void CheckTermOf(ReplicaMessages.ReplicaMinted minted) =>
        CheckTerm(isCurrent => _operation.OnMinted(minted.Dot, minted.Set, _effects, isOutdated: !isCurrent));

    private void EndCheck(bool? isCurrent)
    {
        if (isCurrent is null || _check is not var (driver, done)) return;
        _check = null;
        driver.Stop();
        done(isCurrent.Value);
    }

    private void Perform()
    {
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
        if (!IsFinished) _timers.Arm(context.Alarms, Self);
    }

    private void Perform(PutEffect effect)
    {
        switch (effect)
        {
            case PutEffect.Mint mint:
                Mint(mint);
                break;
            case PutEffect.Send send:
                context.ReplicaOf(send.Node, PreferenceList.Partition, send.Epoch).Tell(SharedMessageOf(send), Self);
                break;
            case PutEffect.SendVerdict verdict:
                if (_minted.Proposal is { } proposal)
                    _minted.Replica.Tell(new ReplicaMessages.Verdict(proposal, verdict.Verdict));
                break;
            case PutEffect.StartTimer timer:
                _timers.StartDeadline(Now + timer.After);
                break;
            case PutEffect.StartHedgeTimer timer:
                _timers.StartHedge(Now + timer.After);
                break;
            case PutEffect.Reply { Outcome: { Refusal: Refusal.StaleTerm } outcome }:
                // Report a deposed leader as unreachable, so that the origin retries the request.
                Reply(outcome with { Refusal = Refusal.Unreachable });
                break;
            case PutEffect.Reply reply:
                Reply(reply.Outcome);
                break;
            case PutEffect.RefreshRing refresh:
                context.RingOwner.Tell(new RingCommands.AwaitEpoch(_refusedBy, refresh.AtLeast), Self);
                break;
            case PutEffect.LeaveHint hint:
                KeepHint(hint.Primary, hint.Set);
                break;
            case PutEffect.MarkDirty dirty:
                context.AntiEntropy.Tell(new AntiEntropyActor.MarkDirty(PreferenceList.Partition, dirty.Primary));
                break;
            case PutEffect.Finish:
                IsFinished = true;
                break;
            default:
                throw new UnreachableException();
        }
    }
}
