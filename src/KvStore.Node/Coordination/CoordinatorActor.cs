using Akka.Actor;
using Akka.Remote;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Node.Counting;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// /user/kv/coordinator: routes client requests. A plain read or write gets a short-lived child that contacts the replicas,
/// replies once and stops. A command goes to a <see cref="LeaderActor"/>, and a request on a strong key to the
/// <see cref="StrongLeadersActor"/>. Writes and commands are forwarded to the first reachable primary of their key, so that only
/// replicas assign write IDs (dots), a hot key does not accumulate siblings, and proposers of a strong key do not compete.
/// <para>A failed child is not restarted, and its client times out with an unknown outcome. An invariant violation is
/// escalated.</para>
/// Invariants: (1) there are at most <c>requests-in-flight</c> request actors, and further requests are rejected at once with
/// BUSY; (2) no request is forwarded in a cycle, even if the nodes have different rings; (3) no request runs while the
/// <see cref="VersionGate"/> is closed.
/// </summary>
internal sealed class CoordinatorActor : ReceiveActor
{
    private readonly RequestContext _context;
    private readonly RequestCapacity _requestSlots;
    private readonly LeaderTable _leaders = new();
    private IActorRef? _strongLeaders;
    private IActorRef? _closeRequester;
    private int _openLeaders;
    private long _started;

    public CoordinatorActor(RequestContext context, RequestCapacity capacity)
    {
        (_context, _requestSlots) = (context, capacity);
        Receive<ClientProtocol.Get>(OnGet);
        Receive<ClientProtocol.Put>(OnPut);
        Receive<ClientProtocol.DoRegister>(OnRegister);
        Receive<ClientProtocol.RunCommand>(OnClientCommand);
        Receive<InternalCommand>(message => OnCommand(message.Command));
        Receive<ClientProtocol.ListKeys>(OnList);
        Receive<QuorumCount.CountKeys>(OnCount);
        Receive<ClientProtocol.ChangeBucket>(OnChangeBucket);
        Receive<ClientProtocol.GetRing>(OnGetRing);
        Receive<WaitingRequest.Resumed>(resumed => OnResumed(resumed.Request, resumed.Budget));
        Receive<RequestEnded>(_ => _requestSlots.Release());
        Receive<ReplicaProtocol.LeadershipRequest>(
            ask => Leader(ask.Partition).Forward(ask), ask => ask.Partition.Value < _context.Ring.PartitionCount);
        Receive<CloseLeaders>(_ => OnClose());
        Receive<LeaderActor.LeaderClosed>(_ => OnLeaderClosed());
        Receive<Terminated>(ended =>
        {
            if (ended.ActorRef.Equals(_strongLeaders)) _strongLeaders = null;
            else _leaders.Remove(ended.ActorRef);
        });
    }

    public static Props Props(RequestContext context, int maxInFlight)
    {
        var capacity = new RequestCapacity(maxInFlight);
        return LocalProps.Of(() => new CoordinatorActor(context, capacity));
    }

    /// <summary>Releases the slot of a child that failed to initialize, because it sends no <c>RequestEnded</c>.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        if (failure is ActorInitializationException) _requestSlots.Release();
        return KvSupervision.OfRequests.Decider.Decide(failure);
    });

    /// <summary>
    /// Filters requests that arrive through Akka.Remote. Requests from links and direct connections have no remote sender.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (Sender is not RemoteActorRef || message is not IWireMessage asked) return base.AroundReceive(receive, message);
        var request = ClientFilter.Open(asked, _context.Ring.Cluster, out var answer);
        if (answer is not null) Sender.Tell(answer);
        return request is null || base.AroundReceive(receive, request);
    }

    private void OnGet(ClientProtocol.Get get)
    {
        if (Admit(get, asRegister: false, get.Quorum, out _, out var quorum))
            StartChild(QuorumRead.Props(_context, PlanOf(get.Key, quorum), quorum, get, Sender), "get");
    }

    private void OnPut(ClientProtocol.Put put)
    {
        if (put.Key.Bucket.IsReserved)
        {
            Refuse(put, InternalBuckets.Refusal(put.Key.Bucket));
            return;
        }
        if (!Admit(put, asRegister: false, put.Quorum, out var bucket, out var quorum) || !AdmitValue(put, put.Value)) return;
        if (!_context.Contexts.TryOpen(put.Key, put.Context.Span, out var context, out var error))
        {
            Refuse(put, error);
            return;
        }
        var plan = PlanOf(put.Key, quorum);
        // Only a replica can assign the write's dot. This node is a replica in the sender's newer ring, but has not received that
        // ring yet, so it replies BUSY.
        if (put.ForwardedAtEpoch > plan.Epoch && !plan.IsPrimary(_context.Self)) RefuseAsBusy(put);
        else if (CoordinatorOf(plan, put.ForwardedAtEpoch) is not { } coordinator) Sender.Tell(NoneReachable(put));
        else if (coordinator != _context.Self)
            _context.Peers.Link(coordinator).Forward(put with { ForwardedAtEpoch = plan.Epoch, Budget = RemainingBudget(put) });
        else StartChild(QuorumWrite.Props(_context, plan, quorum, new QuorumWrite.Write(put, context, bucket), Sender), "put");
    }

    private void OnRegister(ClientProtocol.DoRegister request)
    {
        if (!Admit(request, asRegister: true, asked: null, out _, out var quorum)
            || !AdmitValue(request, request.Command.NewData))
            return;
        var plan = PlanOf(request.Key, quorum);
        if (CoordinatorOf(plan, request.ForwardedAtEpoch) is not { } coordinator)
            Sender.Tell(
                new ClientProtocol.RegisterDone(request.Request, new RegisterOutcome.NotDone(RegisterFailure.NoMajority)));
        else if (coordinator != _context.Self)
            _context.Peers.Link(coordinator).Forward(request with { ForwardedAtEpoch = plan.Epoch });
        else ForwardToStrongLeader(request);
    }

    /// <summary>
    /// Rejects client writes to internal buckets. A command that another node forwards is not checked again: it may be an
    /// <see cref="InternalCommand"/> of that node, and the wire format does not mark those.
    /// </summary>
    private void OnClientCommand(ClientProtocol.RunCommand request)
    {
        if (request.Key.Bucket.IsReserved && Sender is not Links.ReplyRef && !InternalBuckets.OnlyReads(request))
            Refuse(request, InternalBuckets.Refusal(request.Key.Bucket));
        else OnCommand(request);
    }

    private void OnCommand(ClientProtocol.RunCommand request)
    {
        var isStrong = _context.Ring.Buckets.Find(request.Key.Bucket) is { IsStrong: true };
        if (!Admit(request, isStrong, asked: null, out var bucket, out var quorum)) return;
        var plan = PlanOf(request.Key, quorum);
        var leader = isStrong ? CoordinatorOf(plan, request.ForwardedAtEpoch) : LeaderOf(plan, request.ForwardedAtEpoch);
        if (leader is not { } node) Sender.Tell(NotRun(request, CommandFailure.TooFewPrimaries));
        else if (node != _context.Self) _context.Peers.Link(node).Forward(request with { ForwardedAtEpoch = plan.Epoch });
        else if (_closeRequester is not null)
            Sender.Tell(NotRun(request, Sender is Links.ReplyRef ? CommandFailure.Stopping : CommandFailure.Unreachable));
        // A restarted node receives requests shortly before it can reach its peers. The command would fail with too few
        // primaries, so reply Unreachable, which the sender retries.
        else if (Sender is Links.ReplyRef requester && !_context.IsReachable(requester.Node))
            Sender.Tell(NotRun(request, CommandFailure.Unreachable));
        else if (isStrong) ForwardToStrongLeader(request);
        else if (!_context.LeaderCapacity.TryTake()) RefuseAsBusy(request);
        else Leader(plan.Partition).Forward(new LeaderActor.Run(request, bucket));
    }

    private void ForwardToStrongLeader(ClientProtocol.IClientRequest request)
    {
        if (!_context.LeaderCapacity.TryTake()) RefuseAsBusy(request);
        else
            (_strongLeaders ??= Context.Watch(Context.ActorOf(StrongLeadersActor.Props(_context), $"strong-{++_started}")))
                .Forward(request);
    }

    /// <summary>
    /// Like <see cref="CoordinatorOf"/>, but considers only primaries, because only they can hold all acknowledged writes.
    /// </summary>
    private NodeId? LeaderOf(PreferenceList plan, RingEpoch forwardedAtEpoch)
    {
        if (forwardedAtEpoch > plan.Epoch && plan.IsPrimary(_context.Self)) return _context.Self;
        foreach (var primary in plan.WriteTargets)
        {
            if (_context.IsReachable(primary)) return primary;
        }
        return null;
    }

    private IActorRef Leader(PartitionId partition) =>
        _leaders.Find(partition)
        ?? _leaders.Add(
            partition,
            Context.Watch(Context.ActorOf(LeaderActor.Props(_context, partition), $"leader-{partition.Value}-{++_started}")));

    private static ClientProtocol.CommandDone NotRun(ClientProtocol.RunCommand request, CommandFailure reason) =>
        new(request.Request, RequestResult.NotDone, reason, default);

    private void OnClose()
    {
        _closeRequester = Sender;
        foreach (var leader in _leaders.All) leader.Tell(LeaderActor.CloseLeader.Instance);
        _openLeaders = _leaders.Count;
        if (_openLeaders == 0) _closeRequester.Tell(new LeadersClosed());
    }

    private void OnLeaderClosed()
    {
        if (--_openLeaders == 0) _closeRequester.Tell(new LeadersClosed());
    }

    /// <summary>
    /// Returns true if the request may run now. Otherwise rejects it, or delays it while the cluster version is too low.
    /// </summary>
    private bool Admit(
        ClientProtocol.IClientRequest request, bool asRegister, Quorum? asked, out BucketDefinition bucket, out Quorum quorum)
    {
        bucket = null!;
        quorum = null!;
        if (_requestSlots.IsFull) RefuseAsBusy(request);
        else if (!VersionGate.IsOpen(_context.Ring)) Hold(request);
        else if (_context.Ring.Buckets.Find(request.Key.Bucket) is not { } found)
            Refuse(request, $"There is no bucket '{request.Key.Bucket}'. Nothing was done.");
        else if (!found.Admits(asRegister, asked, out quorum, out var error)) Refuse(request, error);
        else
        {
            bucket = found;
            return true;
        }
        return false;
    }

    private void Hold(ClientProtocol.IClientRequest request)
    {
        _requestSlots.Take();
        Context.ActorOf(WaitingRequest.Props(_context, request, Sender), $"waiting-{++_started}");
    }

    private void OnResumed(ClientProtocol.IClientRequest request, TimeSpan budget)
    {
        if (request is ClientProtocol.Get get) OnGet(get with { Budget = budget });
        else if (request is ClientProtocol.Put put) OnPut(put with { Budget = budget });
        else if (request is ClientProtocol.DoRegister register) OnRegister(register with { Budget = budget });
        else if (request is ClientProtocol.RunCommand command) OnCommand(command with { Budget = budget });
        else OnList((ClientProtocol.ListKeys)request with { Budget = budget });
    }

    private bool AdmitValue(ClientProtocol.IClientRequest request, ReadOnlyMemory<byte>? value)
    {
        var (bytes, limit) = (value?.Length ?? 0, _context.MaxValueBytes);
        if (bytes <= limit) return true;
        Refuse(request, $"The value has {bytes} bytes, and this node's limit is {limit}. Nothing was done. "
            + $"kv-store.limits.value-bytes can be set to {LimitSettings.LargestString} at most.");
        return false;
    }

    /// <summary>
    /// Returns the node that coordinates a write of the key, or null if none is reachable. A request that was forwarded under a
    /// newer ring than this node's stays here: its sender is better informed, and the replicas will report the newer epoch. Any
    /// other request may be forwarded again, but never in a cycle: each hop uses a newer ring or goes to an earlier node of the
    /// preference list, because a node always considers itself reachable.
    /// </summary>
    private NodeId? CoordinatorOf(PreferenceList plan, RingEpoch forwardedAtEpoch) =>
        forwardedAtEpoch > plan.Epoch ? _context.Self : PutOperation.ChooseCoordinator(plan, _context.IsReachable);

    private void OnList(ClientProtocol.ListKeys request)
    {
        if (_requestSlots.IsFull) Sender.Tell(new ClientProtocol.Busy(request.Request));
        else if (!VersionGate.IsOpen(_context.Ring)) Hold(request);
        else if (_context.Ring.Buckets.Find(request.Bucket) is not { } bucket)
            Refuse(request, $"There is no bucket '{request.Bucket}'. Nothing was done.");
        else
        {
            var ring = _context.Ring;
            var plan = ring.PreferenceList(ring.PartitionOf(request.From.First), bucket.Quorum.N);
            StartChild(
                QuorumList.Props(_context, plan, ring.PartitionCount, bucket, new QuorumList.Listing(request, Sender)), "list");
        }
    }

    private void OnCount(QuorumCount.CountKeys request)
    {
        var ring = _context.Ring;
        if (_requestSlots.IsFull || !VersionGate.IsOpen(ring) || ring.Buckets.Find(request.Bucket) is not { } bucket)
            Sender.Tell(QuorumCount.KeysCounted.Nothing(ring.PartitionCount));
        else StartChild(QuorumCount.Props(_context, bucket, request, Sender), "list");
    }

    private void OnChangeBucket(ClientProtocol.ChangeBucket request)
    {
        if (_requestSlots.IsFull) Sender.Tell(new ClientProtocol.Busy(request.Request));
        else StartChild(BucketRequest.Props(_context.RingOwner, request, Sender), "bucket");
    }

    private void OnGetRing(ClientProtocol.GetRing ask)
    {
        if (ask.Known < _context.Ring.Epoch) Sender.Tell(new ClientProtocol.RingReply(_context.Ring));
    }

    private static TimeSpan RemainingBudget(ClientProtocol.Put put)
    {
        if (put.Until is not { } until) return put.Budget;
        var left = until - Context.System.Scheduler.MonotonicClock;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private void RefuseAsBusy(ClientProtocol.IClientRequest request)
    {
        RequestCounters.OnRefused("busy");
        Sender.Tell(new ClientProtocol.Busy(request.Request));
    }

    private void Refuse(ClientProtocol.IClientRequest request, string reason)
    {
        RequestCounters.OnRefused("bad_request");
        Sender.Tell(new ClientProtocol.BadRequest(request.Request, reason));
    }

    private PreferenceList PlanOf(BucketKey key, Quorum quorum) => _context.Ring.PreferenceList(key, quorum.N);

    private static ClientProtocol.PutDone NoneReachable(ClientProtocol.Put put) =>
        new(put.Request, RequestResult.NotDone, PutReason.QuorumImpossible, Refusal.None, default, Dot: null);

    private void StartChild(Props props, string kind)
    {
        _requestSlots.Take();
        _context.Requests.OnStarted(kind);
        Context.ActorOf(props, $"{kind}-{++_started}");
    }

    /// <summary>
    /// Part of a graceful shutdown: rejects new commands and finishes those in flight. The reply is <see cref="LeadersClosed"/>.
    /// </summary>
    public sealed class CloseLeaders : ILocalMessage
    {
        public static readonly CloseLeaders Instance = new();
    }

    public sealed class LeadersClosed : ILocalMessage;

    /// <summary>Sent by a child when it stops, to release its slot.</summary>
    public sealed class RequestEnded : ILocalMessage
    {
        public static readonly RequestEnded Instance = new();
    }
}
