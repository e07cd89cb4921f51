using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Hints;
using KvStore.Node.Membership;
using KvStore.Node.Replication;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Coordinates one write by performing the actions (effects) that its <see cref="PutOperation"/> state machine returns. A child
/// of the coordinator that lives for one request. An exception stops it, and the client's request then times out with an unknown
/// outcome.
/// </summary>
public sealed class QuorumWrite : UntypedActor
{
    private readonly RequestContext _context;
    private readonly PutOperation _operation;
    private readonly PreferenceList _plan;
    private readonly Quorum _quorum;
    private readonly Write _write;
    private readonly ClientProtocol.Put _put;
    private readonly IActorRef _client;
    private readonly List<PutEffect> _effects = [];
    private readonly TimeSpan _began = Now;
    private NodeId _refusedBy;
    private Alarm? _hedge;
    private Alarm? _deadline;

    public QuorumWrite(RequestContext context, PreferenceList plan, Quorum quorum, Write write, IActorRef client)
    {
        (_context, _plan, _quorum, _write, _client) = (context, plan, quorum, write, client);
        _put = write.Put;
        _operation = new PutOperation(context.Self, plan, quorum, context.IsReachable, _put.Budget, context.Timeouts.Replica);
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(RequestContext context, PreferenceList plan, Quorum quorum, Write write, IActorRef client) =>
        Akka.Actor.Props.CreateBy(new RequestProducer<QuorumWrite>(() => new QuorumWrite(context, plan, quorum, write, client)));

    protected override void PreStart()
    {
        _operation.Start(_effects);
        Perform();
    }

    protected override void PostStop()
    {
        _context.Alarms.Cancel(_hedge);
        _context.Alarms.Cancel(_deadline);
        Context.Parent.Tell(CoordinatorActor.RequestEnded.Instance);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaActor.ReplicaMinted m:
                _operation.OnMinted(m.Dot, m.Set, _effects);
                break;
            case ReplicaProtocol.ReplicaStored m:
                _operation.OnAck(m.Node, m.Durable, _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                _refusedBy = m.Node;
                _operation.OnRefused(m.Node, m.Refusal, m.Epoch, _effects);
                break;
            case CurrentRing.RingChanged m:
                OnRing(m.Ring);
                break;
            case Alarm alarm:
                if (alarm == _hedge) _operation.OnHedge(_effects);
                else if (alarm == _deadline) _operation.OnTimeout(_effects);
                break;
            default:
                Unhandled(message);
                break;
        }
        Perform();
    }

    /// <summary>
    /// Continues under the newer ring, unless the bucket was dropped or emptied meanwhile: its old data must not reach the
    /// current bucket.
    /// </summary>
    private void OnRing(Ring ring)
    {
        if (ring.Buckets.Admits(_put.Key.Bucket, _plan.Epoch))
            _operation.OnPlan(ring.PreferenceList(_put.Key, _quorum.N), _effects);
        else _operation.OnTimeout(_effects);
    }

    private void Perform()
    {
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
    }

    private void Perform(PutEffect effect)
    {
        switch (effect)
        {
            case PutEffect.Mint mint:
                // If this node stands in for a primary, the hint actor records a hint before the write is stored.
                (mint.FallbackFor is null ? _context.ReplicaOf(_context.Self, _plan.Partition, mint.Epoch) : _context.Hints).Tell(
                    new ReplicaActor.MintReplica(mint.Epoch, _plan.Partition, _put.Key, Request(), mint.FallbackFor));
                break;
            case PutEffect.Send send:
                _context.ReplicaOf(send.Node, _plan.Partition, send.Epoch).Tell(new ReplicaProtocol.StoreReplica(
                    send.Epoch, _plan.Partition, _put.Key, send.Set, send.FallbackFor, _put.Budget));
                break;
            case PutEffect.StartTimer timer:
                _context.Alarms.Set(ref _deadline, timer.After, Self);
                break;
            case PutEffect.StartHedgeTimer timer:
                _context.Alarms.Set(ref _hedge, timer.After, Self);
                break;
            case PutEffect.Reply reply:
                RequestCounters.OnWritten(reply.Outcome, Now - _began);
                _client.Tell(AnswerOf(reply.Outcome));
                break;
            case PutEffect.RefreshRing refresh:
                _context.RingOwner.Tell(new RingCommands.AwaitEpoch(_refusedBy, refresh.AtLeast));
                break;
            case PutEffect.LeaveHint hint:
                _context.Hints.Tell(new HintActor.KeepHint(hint.Primary, _plan.Partition, _put.Key, hint.Set.ValueBytes()));
                break;
            case PutEffect.MarkDirty dirty:
                _context.AntiEntropy.Tell(new AntiEntropyActor.MarkDirty(_plan.Partition, dirty.Primary));
                break;
            case PutEffect.Finish:
                Context.Stop(Self);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private WriteRequest Request() => new()
    {
        Request = _put.Request,
        Value = _put.Value ?? default,
        IsDelete = _put.Value is null,
        Mode = _put.Mode,
        SparesObjects = !_put.ReplacesObjects,
        Context = _write.Context,
        Policy = _write.Bucket.Conflicts,
        Until = _put.Until ?? _began + _put.Budget,
        ExpiresAt = _write.Bucket.ExpiryOf(_put.ExpiresAt, NodeClock.Get(Context.System).Now),
    };

    private IWireMessage AnswerOf(PutOutcome outcome) => outcome.Refusal == Refusal.WrongType
        ? ClientProtocol.BadRequest.WrongType(_put.Request, type: null)
        : new ClientProtocol.PutDone(_put.Request, outcome.Result, outcome.Reason, outcome.Refusal, outcome.Tally, outcome.Dot)
        {
            Context = _put.WantsContext && outcome.State is { } state
                ? _context.Contexts.Seal(_put.Key, CausalContext.Of(state))
                : default,
        };

    /// <summary>A write with its decoded causal context and the bucket whose rules apply to it.</summary>
    public sealed record Write(ClientProtocol.Put Put, CausalContext Context, BucketDefinition Bucket);
}
