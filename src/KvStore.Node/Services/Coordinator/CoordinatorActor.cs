using Akka.Actor;
using Akka.Remote;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Clients;
using KvStore.Node.Coordination;
using KvStore.Node.Counting;
using KvStore.Node.Health;
using KvStore.Node.Leaders;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Routing;
using KvStore.Node.Settings;
using KvStore.Node.Transactions;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// /user/kv/coordinator: routes client requests. A plain read or write (a Get or Put message) runs in a short-lived
/// <see cref="AggregateActor"/>. A command (a Redis command that is evaluated at the leader) goes to a
/// <see cref="LeaderActor"/>, and a request on strong keys to the partition's <see cref="LogActor"/>.
/// <para>Writes and commands run at the leader of their partition, so that only replicas assign write IDs (dots), a hot key does
/// not accumulate siblings, and proposers of a strong key do not compete. The <see cref="RequestRouter"/> takes them to an
/// elected leader. If the bucket does not use terms (elections), or no majority of the primaries is reachable, they are forwarded
/// to the first reachable primary and run without a term.</para>
/// <para>A failed child is not restarted, and its client times out with an unknown outcome. An invariant violation is
/// escalated.</para>
/// Invariants: (1) there are at most <c>requests-in-flight</c> open requests, and further requests are rejected at once with
/// BUSY; (2) no request is forwarded in a cycle, even if the nodes have different rings; (3) no request runs while the
/// <see cref="VersionGate"/> is closed.
/// </summary>
internal sealed class CoordinatorActor : UntypedActor
{
    private readonly RequestContext _context;
    private readonly RequestCapacity _requestSlots;
    private readonly RequestRouter _router;
    private readonly Candidacies _candidacies;
    private readonly Aggregates _aggregates;
    private readonly LeaderTable _leaders = new();
    private readonly HashSet<IActorRef> _closingLeaders = [];
    private IActorRef? _closeRequester;
    private long _started;

    public CoordinatorActor(RequestContext context, RequestCapacity capacity)
    {
        (_context, _requestSlots) = (context, capacity);
        _candidacies = new Candidacies(context, Self);
        _router = new RequestRouter(context, Self, OnRouted, RunWithoutTerm);
        _aggregates = new Aggregates(Context, context.Alarms);
    }

    private TimeSpan Now => _context.Alarms.Now;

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
        if (request is null) return true;
        if (_context.Clients() is not { } clients) return base.AroundReceive(receive, request);
        _ = clients.Forward(clients.RemotingOrigin, request, Sender);
        return true;
    }

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _router.Stop();
        _aggregates.Stop();
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Coordinator);
        switch (message)
        {
            case ClientProtocol.Get get: OnGet(get, Sender); break;
            case ClientProtocol.Put put: OnPut(put, ArrivalOf(put)); break;
            case LeaderProtocol.RoutedRequest routed: OnRouted(routed, Sender); break;
            case ClientProtocol.RunCommand command: OnClientCommand(command); break;
            case StartBatch start: _aggregates.Start(start.Batch); break;
            case ClientProtocol.StrongKeyRequest request: OnRegister(request, ArrivalOf(request)); break;
            case LogProtocol.RelayedRequest relayed: RunStrong(relayed.Request, Sender, relayed); break;
            case InternalCommand own: OnCommand(own.Command, new Arrival(Sender)); break;
            case ClientProtocol.ListKeys list: OnList(list); break;
            case CountKeys count: OnCount(count); break;
            case ClientProtocol.ChangeBucket change: OnChangeBucket(change); break;
            case ClientProtocol.GetRing ask: OnGetRing(ask); break;
            case AnnouncementProtocol.Watch watch: _context.Announcements.Actor.Forward(watch); break;
            case WaitingRequest.Resumed resumed: OnResumed(resumed.Request, resumed.Budget); break;
            case TransactionsActor.Run transaction: _context.Transactions().Forward(transaction); break;
            case TransactionsActor.AwaitRelease released: OnReleased(released); break;
            case RequestEnded: _requestSlots.Release(); break;
            case AttemptRef.Failed failed: _router.OnAttemptFailed(failed); break;
            case LeaderProtocol.LeaderFound found: _router.OnLeaderFound(found); break;
            case AvailabilityChanged: _router.OnAvailabilityChanged(); break;
            case Alarm alarm: OnAlarm(alarm); break;
            case LeaderProtocol.FindLeader lookup: _candidacies.OnLookup(lookup, Sender); break;
            case LeaderProtocol.PreVoteCast vote: _candidacies.OnPreVote(vote); break;
            case LeaderProtocol.TermPromised promised: _candidacies.OnPromised(promised); break;
            case ReplicaProtocol.ReplicaRefused: break; // a voter is asked again at the next lookup
            case ReplicaProtocol.LeadershipRequest ask when ask.Partition.Value < _context.Ring.PartitionCount:
                Leader(ask.Partition).Actor.Forward(ask);
                break;
            case CloseLeaders: OnClose(); break;
            case LeaderActor.LeaderClosed: OnLeaderClosed(Sender); break;
            case Terminated ended: OnTerminated(ended.ActorRef); break;
            default: Unhandled(message); break;
        }
    }

    private void OnAlarm(Alarm alarm)
    {
        _router.OnAlarm(alarm);
        _aggregates.OnAlarm(alarm);
    }

    private void OnTerminated(IActorRef leader)
    {
        _leaders.Remove(leader);
        OnLeaderClosed(leader);
    }

    private Arrival ArrivalOf(ClientProtocol.ILeaderRequest request) => new(FullDiskReply.For(Sender, _context, request));

    private void OnGet(ClientProtocol.Get get, IActorRef client, bool hasWaited = false)
    {
        if (!Admit(get, client, asRegister: false, get.Quorum, out _, out var quorum)) return;
        var preferenceList = PreferenceListOf(get.Key, quorum);
        Start(new QuorumRead(_context, preferenceList, quorum, get, client, _requestSlots) { HasWaited = hasWaited }, "get");
    }

    /// <summary>Repeats a plain read or write whose key was reserved.</summary>
    private void OnReleased(TransactionsActor.AwaitRelease released)
    {
        var budget = Times.Longest(released.Deadline - Now, TimeSpan.Zero);
        if (released.Request is ClientProtocol.Put put) Dispatch(put, put.StartBy ?? released.Deadline, budget, released.Arrival);
        else OnGet((ClientProtocol.Get)released.Request with { Budget = budget }, released.Arrival.ReplyTo, hasWaited: true);
    }

    /// <summary>Runs a routed request if this node is the leader of the request's term, or relays it to that leader.</summary>
    private void OnRouted(LeaderProtocol.RoutedRequest routed, IActorRef replyTo)
    {
        var now = Now;
        var (leader, deadline) = (routed.Term.Leader, routed.StartBy ?? now + routed.StartTimeLeft);
        var budget = deadline > now ? deadline - now : TimeSpan.Zero;
        if (leader != _context.Self && _context.IsReachable(leader))
            _context.Peers.Link(leader).Tell(routed with { StartTimeLeft = budget }, replyTo);
        else if (_candidacies.Find(_context.Ring.PartitionOf(routed.Request.Key), routed.Term) is not { } mandate)
            replyTo.Tell(new LeaderProtocol.NotRouted(AttemptFailure.NotLeader));
        else
            Dispatch(routed.Request, deadline, budget + routed.ExtraTimeToFinish, new Arrival(replyTo, MayRoute: false)
            {
                Mandate = mandate,
                EarlierAttempts = routed.EarlierLeaders.IsEmpty
                    ? null
                    : new EarlierAttempts(routed.EarlierLeaders, deadline - routed.StartTimeout),
            });
    }

    private void RunWithoutTerm(RoutedClientCall call) =>
        Dispatch(
            call.Request, call.Deadline, call.Request.Budget - (Now - call.ArrivedAt), new Arrival(call.Client, MayRoute: false));

    /// <summary>Handles a request that must start by the given time, and finish within the budget.</summary>
    private void Dispatch(ClientProtocol.ILeaderRequest request, TimeSpan startBy, TimeSpan budget, in Arrival arrival)
    {
        if (request is ClientProtocol.Put put) OnPut(put with { Budget = budget, StartBy = startBy }, arrival);
        else if (request is ClientProtocol.RunCommand run) OnCommand(run with { Budget = budget, StartBy = startBy }, arrival);
        else OnRegister((ClientProtocol.StrongKeyRequest)request with { Budget = budget, StartBy = startBy }, arrival);
    }

    /// <summary>
    /// Passes the request to the router if this node is its origin and it needs an elected leader. Rejects it as busy if the
    /// router's queue is full. Returns false if the caller must handle the request.
    /// </summary>
    private bool TryRoute(
        ClientProtocol.ILeaderRequest request, PreferenceList preferenceList, Quorum quorum, bool isStrong, in Arrival arrival)
    {
        if (!arrival.MayRoute || !Mandate.IsRequired(_context.Ring, preferenceList, quorum)) return false;
        if (_router.Waiting >= _requestSlots.Limit) RefuseAsBusy(request, arrival.ReplyTo);
        else _router.Route(request, preferenceList.Partition, isStrong, arrival.ReplyTo);
        return true;
    }

    private void OnPut(ClientProtocol.Put put, in Arrival arrival)
    {
        var client = arrival.ReplyTo;
        if (put.Key.Bucket.IsReserved)
        {
            Refuse(put, client, InternalBuckets.Refusal(put.Key.Bucket));
            return;
        }
        if (!Admit(put, client, asRegister: false, put.Quorum, out var bucket, out var quorum)
            || !AdmitValue(put, client, put.Value))
            return;
        if (!_context.Contexts.TryOpen(put.Key, put.Context.Span, out var context, out var error))
        {
            Refuse(put, client, error);
            return;
        }
        var preferenceList = PreferenceListOf(put.Key, quorum);
        if (TryRoute(put, preferenceList, quorum, isStrong: false, arrival)) return;
        var coordinator = arrival.Mandate is null ? CoordinatorOf(preferenceList, put.ForwardedAtEpoch) : _context.Self;
        // The ring may have changed since the mandate was looked up.
        if (arrival.Mandate?.IsValidFor(preferenceList) == false)
            client.Tell(new LeaderProtocol.NotRouted(AttemptFailure.NotLeader));
        // Only a replica can assign the write's dot. This node is a replica in the sender's newer ring, but has not received that
        // ring yet, so it replies BUSY.
        else if (put.ForwardedAtEpoch > preferenceList.Epoch && !preferenceList.IsPrimary(_context.Self))
            RefuseAsBusy(put, client);
        else if (coordinator is not { } node) client.Tell(RoutedReplies.NoQuorum(put, RequestResult.NotDone));
        else if (node != _context.Self)
            _context.Peers.Link(node)
                .Tell(put with { ForwardedAtEpoch = preferenceList.Epoch, Budget = TimeToStart(put) }, client);
        else
        {
            var write = new QuorumWrite.Write(put, context, bucket)
            {
                Mandate = arrival.Mandate,
                EarlierAttempts = arrival.EarlierAttempts,
            };
            Start(new QuorumWrite(_context, preferenceList, quorum, write, client, _requestSlots), "put");
        }
    }

    private void OnRegister(ClientProtocol.StrongKeyRequest request, in Arrival arrival)
    {
        var client = arrival.ReplyTo;
        if (request.Key.Bucket.IsReserved && request.Command is not RegisterCommand.Get)
        {
            Refuse(request, client, InternalBuckets.Refusal(request.Key.Bucket));
            return;
        }
        if (!Admit(request, client, asRegister: true, asked: null, out _, out var quorum)
            || !AdmitValue(request, client, request.Command.NewData))
            return;
        var preferenceList = PreferenceListOf(request.Key, quorum);
        if (TryRoute(request, preferenceList, quorum, isStrong: true, arrival)) return;
        var coordinator = arrival.Mandate is null ? CoordinatorOf(preferenceList, request.ForwardedAtEpoch) : _context.Self;
        if (coordinator is not { } node) client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
        else if (node != _context.Self)
            _context.Peers.Link(node)
                .Tell(request with { ForwardedAtEpoch = preferenceList.Epoch, Budget = TimeToStart(request) }, client);
        else RunStrong(arrival.EarlierAttempts is null ? request : request with { IsRepeat = true }, client);
    }

    /// <summary>
    /// Rejects client writes to internal buckets. A command that another node forwards is not checked again: it may be an
    /// <see cref="InternalCommand"/> of that node, and the wire format does not mark those.
    /// </summary>
    private void OnClientCommand(ClientProtocol.RunCommand request)
    {
        if (request.Key.Bucket.IsReserved && Sender is not Links.ReplyRef && !InternalBuckets.OnlyReads(request))
            Refuse(request, Sender, InternalBuckets.Refusal(request.Key.Bucket));
        else if (IsOnlyForNodes(request) && Sender is not Links.ReplyRef)
            Refuse(request, Sender, "The command is damaged. Nothing was done.");
        else OnCommand(request, ArrivalOf(request));
    }

    private static bool IsOnlyForNodes(ClientProtocol.RunCommand request) =>
        request.Kind == InvocationKind.TransactionStep
        || (request.Kind == InvocationKind.Rows && !RowRequest.IsOpenToClients(request.Invocation));

    private void OnCommand(ClientProtocol.RunCommand request, in Arrival arrival)
    {
        var client = arrival.ReplyTo;
        var isStrong = BucketOf(request) is { IsStrong: true };
        if (!Admit(request, client, isStrong, asked: null, out var bucket, out var quorum)) return;
        var preferenceList = PreferenceListOf(request.Key, quorum);
        if (TryRoute(request, preferenceList, quorum, isStrong, arrival)) return;
        var leader = arrival.Mandate is not null ? _context.Self
            : isStrong ? CoordinatorOf(preferenceList, request.ForwardedAtEpoch)
            : LeaderOf(preferenceList, request.ForwardedAtEpoch);
        if (leader is not { } node) client.Tell(NotRun(request, CommandFailure.TooFewPrimaries));
        else if (node != _context.Self)
            _context.Peers.Link(node)
                .Tell(request with { ForwardedAtEpoch = preferenceList.Epoch, Budget = TimeToStart(request) }, client);
        else if (_closeRequester is not null)
            client.Tell(NotRun(request, client is Links.ReplyRef ? CommandFailure.Stopping : CommandFailure.Unreachable));
        // A restarted node receives requests shortly before it can reach its peers. The command would fail with too few
        // primaries, so reply Unreachable, which the sender retries.
        else if (client is Links.ReplyRef requester && !_context.IsReachable(requester.Node))
            client.Tell(NotRun(request, CommandFailure.Unreachable));
        else if (isStrong) RunStrong(arrival.EarlierAttempts is null ? request : request with { IsRepeat = true }, client);
        else if (arrival.Mandate is null && !MayRunWithoutTerm(preferenceList, quorum))
            client.Tell(NotRun(request, CommandFailure.TooFewPrimaries));
        else if (!Leader(preferenceList.Partition).Slots.TryTake()) RefuseAsBusy(request, client);
        else
            Leader(preferenceList.Partition).Actor.Tell(
                new LeaderActor.Run(request, bucket, Now + request.Budget)
                {
                    Mandate = arrival.Mandate,
                    EarlierAttempts = arrival.EarlierAttempts,
                },
                client);
    }

    /// <summary>
    /// Whether a command may run without an elected leader. If the bucket uses terms, this is asked only when no majority of the
    /// primaries is reachable, so the command needs a reachable fallback. Without one, it could succeed only if a primary came
    /// back, and would then compete with the elected leader.
    /// </summary>
    private bool MayRunWithoutTerm(PreferenceList preferenceList, Quorum quorum) =>
        !Mandate.IsRequired(_context.Ring, preferenceList, quorum)
        || (quorum.Sloppy && preferenceList.Fallbacks.Any(_context.IsReachable));

    /// <summary>Runs a request on this node's log of its partition.</summary>
    private void RunStrong(ClientProtocol.ILeaderRequest request, IActorRef client, LogProtocol.RelayedRequest? relayed = null)
    {
        var ring = _context.Ring;
        // A relayed request may arrive before the ring that opens the gate.
        if (request.StartBy < Now || request is ClientProtocol.Put || !VersionGate.IsOpen(ring))
            client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
        else if (!_context.LogSlots.TryTake()) RefuseAsBusy(request, client);
        else if (ring.PartitionOf(request.Key) is var partition)
            _context.Logs.For(partition).Tell(new LogActor.Run(partition, request, relayed), client);
    }

    /// <summary>
    /// Like <see cref="CoordinatorOf"/>, but considers only primaries, because only they can hold all acknowledged writes.
    /// </summary>
    private NodeId? LeaderOf(PreferenceList preferenceList, RingEpoch forwardedAtEpoch)
    {
        if (forwardedAtEpoch > preferenceList.Epoch && preferenceList.IsPrimary(_context.Self)) return _context.Self;
        foreach (var primary in preferenceList.WriteTargets)
        {
            if (_context.IsReachable(primary)) return primary;
        }
        return null;
    }

    private LeaderTable.Entry Leader(PartitionId partition)
    {
        if (_leaders.Find(partition) is { } known) return known;
        var slots = _context.LeaderCapacity.NewShare();
        var actor = Context.ActorOf(LeaderActor.Props(_context, partition, slots), $"leader-{partition.Value}-{++_started}");
        return _leaders.Add(partition, new(Context.Watch(actor), slots));
    }

    private static ClientProtocol.CommandDone NotRun(ClientProtocol.RunCommand request, CommandFailure reason) =>
        new(request.Request, RequestResult.NotDone, reason, default);

    private void OnClose()
    {
        _closeRequester = Sender;
        _closingLeaders.UnionWith(_leaders.All);
        foreach (var leader in _closingLeaders) leader.Tell(LeaderActor.CloseLeader.Instance);
        if (_closingLeaders.Count == 0) _closeRequester.Tell(new LeadersClosed());
    }

    private void OnLeaderClosed(IActorRef leader)
    {
        if (_closingLeaders.Remove(leader) && _closingLeaders.Count == 0) _closeRequester.Tell(new LeadersClosed());
    }

    /// <summary>
    /// Returns true if the request may run now. Otherwise rejects it, or delays it while the cluster version is too low.
    /// </summary>
    private bool Admit(
        ClientProtocol.IClientRequest request, IActorRef client, bool asRegister, Quorum? asked, out BucketDefinition bucket,
        out Quorum quorum)
    {
        bucket = null!;
        quorum = null!;
        if (_requestSlots.IsFull) RefuseAsBusy(request, client);
        else if (!VersionGate.IsOpen(_context.Ring)) Hold(request, client);
        else if (BucketOf(request) is not { } found)
            Refuse(request, client, BadRequestCodec.NoBucket(request.Key.Bucket));
        else if (!found.Admits(asRegister, asked, out quorum, out var error)) Refuse(request, client, error);
        else
        {
            bucket = found;
            if (_context.Ring.CopiesOf(found) is var copies && copies != quorum.N)
                quorum = Quorum.OfMajorities(copies, sloppy: false);
            return true;
        }
        return false;
    }

    private BucketDefinition? BucketOf(ClientProtocol.IClientRequest request) =>
        _context.Ring.Buckets.Find(request.Key.Bucket)
        ?? (request is ClientProtocol.RunCommand { Key.Bucket.IsReserved: true, Kind: InvocationKind.Rows }
            ? PartitionKeys.In(_context.Ring)
            : null);

    private void Hold(ClientProtocol.IClientRequest request, IActorRef client)
    {
        _requestSlots.Take();
        Context.ActorOf(WaitingRequest.Props(_context, request, client), $"waiting-{++_started}");
    }

    private void OnResumed(ClientProtocol.IClientRequest request, TimeSpan budget)
    {
        if (request is ClientProtocol.Get get) OnGet(get with { Budget = budget }, Sender);
        else if (request is ClientProtocol.ListKeys list) OnList(list with { Budget = budget });
        else if (request is ClientProtocol.ILeaderRequest change)
            Dispatch(change, change.StartBy ?? Now + budget, budget, new Arrival(Sender));
    }

    private bool AdmitValue(ClientProtocol.IClientRequest request, IActorRef client, ReadOnlyMemory<byte>? value)
    {
        var (bytes, limit) = (value?.Length ?? 0, _context.MaxValueBytes);
        if (bytes <= limit) return true;
        Refuse(request, client, $"The value has {bytes} bytes, and this node's limit is {limit}. Nothing was done. "
            + $"kv-store.limits.value-bytes can be set to {LimitSettings.LargestString} at most.");
        return false;
    }

    /// <summary>
    /// Returns the node that coordinates a write of the key, or null if none is reachable. A request that was forwarded under a
    /// newer ring than this node's stays here: its sender is better informed, and the replicas will report the newer epoch. Any
    /// other request may be forwarded again, but never in a cycle: each hop uses a newer ring or goes to an earlier node of the
    /// preference list, because a node always considers itself reachable.
    /// </summary>
    private NodeId? CoordinatorOf(PreferenceList preferenceList, RingEpoch forwardedAtEpoch) =>
        forwardedAtEpoch > preferenceList.Epoch
            ? _context.Self
            : PutOperation.ChooseCoordinator(preferenceList, _context.IsReachable);

    private void OnList(ClientProtocol.ListKeys request)
    {
        if (_requestSlots.IsFull) Sender.Tell(new ClientProtocol.Busy(request.Request));
        else if (!VersionGate.IsOpen(_context.Ring)) Hold(request, Sender);
        else if (_context.Ring.Buckets.Find(request.Bucket) is not { } bucket)
            Refuse(request, Sender, BadRequestCodec.NoBucket(request.Bucket));
        else if (bucket.IsStrong) StartChild(StrongListing.Props(_context, request, Sender), "list");
        else
        {
            var ring = _context.Ring;
            var preferenceList = ring.PreferenceList(ring.PartitionOf(request.From.First), bucket.Quorum.N);
            StartChild(
                QuorumList.Props(_context, preferenceList, ring.PartitionCount, bucket, new QuorumList.Listing(request, Sender)),
                "list");
        }
    }

    private void OnCount(CountKeys request)
    {
        var ring = _context.Ring;
        if (_requestSlots.IsFull || !VersionGate.IsOpen(ring) || ring.Buckets.Find(request.Bucket) is not { } bucket)
            Sender.Tell(KeysCounted.Nothing(ring.PartitionCount));
        else if (bucket.IsStrong) StartChild(StrongCount.Props(_context, request, Sender), "list");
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

    private TimeSpan TimeToStart(ClientProtocol.ILeaderRequest request)
    {
        if (request.StartBy is not { } startBy) return request.Budget;
        var left = startBy - Now;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private static void RefuseAsBusy(ClientProtocol.IClientRequest request, IActorRef client)
    {
        RequestCounters.OnRefused("busy");
        client.Tell(new ClientProtocol.Busy(request.Request));
    }

    private static void Refuse(ClientProtocol.IClientRequest request, IActorRef client, string reason)
    {
        RequestCounters.OnRefused("bad_request");
        client.Tell(new ClientProtocol.BadRequest(request.Request, reason));
    }

    private PreferenceList PreferenceListOf(BucketKey key, Quorum quorum) => _context.Ring.PreferenceList(key, quorum.N);

    private void Start(QuorumRequest request, string kind)
    {
        _requestSlots.Take();
        _context.Requests.OnStarted(kind);
        _aggregates.Start(request);
    }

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
}
