using Akka.Actor;
using Akka.Event;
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
using KvStore.Node.Membership;
using KvStore.Node.Overload;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Routing;
using KvStore.Node.Transactions;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Node.Coordinator.Admission;

namespace KvStore.Node.Coordinator;

/// <summary>
/// /user/kv/coordinator: routes the client requests of its share of the partitions (<see cref="Coordinators"/>).
/// The plain reads and writes (Get and Put messages) of one loop iteration run as batches in a short-lived
/// <see cref="AggregateActor"/>. A command (a Redis command that is evaluated at the leader) goes to a
/// <see cref="PartitionLeader"/>, and a request on strong keys to the partition's <see cref="LogDriver"/>.
/// <para>Writes and commands run at the leader of their partition, so that only replicas assign write IDs (dots), a hot key does
/// not accumulate siblings, and proposers of a strong key do not compete. The <see cref="RequestRouter"/> takes them to an
/// elected leader. If the bucket does not use terms (elections), or no majority of the primaries is reachable, they are forwarded
/// to the first reachable primary and run without a term.</para>
/// <para>A failed child is not restarted, and its client times out with an unknown outcome. An invariant violation is
/// escalated.</para>
/// Invariants: (1) there are at most <c>requests-in-flight</c> open requests, and further requests are rejected at once with
/// BUSY; (2) no request is forwarded in a cycle, even if the nodes have different rings; (3) no request but the migration's runs
/// while the <see cref="VersionGate"/> is closed.
/// </summary>
internal sealed class CoordinatorActor : UntypedActor
{
    private readonly RequestContext _context;
    private readonly RequestCapacity _requestSlots;
    private readonly RequestRouter _router;
    private readonly Candidacies _candidacies;
    private readonly EarlyRequests _early;
    private readonly Aggregates _aggregates;
    private readonly OpenBatches _batches;
    private readonly Admission _admission;
    private readonly BucketRequests _buckets;
    private readonly PartitionViews _views;
    private readonly Coordinators _all;
    private readonly int _number;
    private readonly MessageBatcher _outbox = new();
    private readonly PartitionLeaders _leaders;
    private readonly CommandPacer _pacer;
    private bool _isClosing;
    private bool _isIterationOpen;

    public CoordinatorActor(RequestContext context, RequestCapacity capacity, Coordinators all, int number)
    {
        (_context, _requestSlots, _all, _number, _views) = (context, capacity, all, number, new PartitionViews(context));
        _candidacies = new Candidacies(context, Self, _views);
        _router = new RequestRouter(context, Self, _views, _outbox, OnRouted, RunWithoutTerm);
        _early = new EarlyRequests(context, Self);
        _aggregates = new Aggregates(Context, context.Alarms, _outbox);
        _batches = new OpenBatches(context, capacity, _aggregates, _views);
        _leaders = new PartitionLeaders(context, Self, Context.GetLogger(), _batches.AddCommands);
        _pacer = new CommandPacer(context, Self, (command, arrival) => OnCommand(command, arrival));
        _admission = new Admission(context, capacity, Context);
        _buckets = new BucketRequests(context, capacity, _admission);
    }

    private TimeSpan Now => _views.Now;

    public static Props Props(RequestContext context, RequestCapacity capacity, Coordinators all, int number) =>
        LocalProps.Of(() => new CoordinatorActor(context, capacity, all, number));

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

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AvailabilityChanged));
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _router.Stop();
        _pacer.Stop();
        _leaders.Stop();
        _batches.Stop();
        _aggregates.Stop();
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Coordinator);
        _views.Begin();
        try
        {
            if (message is MessageBatch batch) HandleAll(batch.Entries);
            else Handle(message, Sender);
        }
        finally
        {
            _outbox.Flush();
        }
        if (_batches.IsEmpty || _isIterationOpen) return;
        _isIterationOpen = true;
        _context.TellAfterOthers(Self, IterationEnded.Instance);
    }

    private void HandleAll(Envelope[] entries)
    {
        var next = 0;
        foreach (var entry in entries) _batches.ExpectedReads += entry.Message is ClientProtocol.Get ? 1 : 0;
        try
        {
            while (next < entries.Length)
            {
                var entry = entries[next++];
                Handle(entry.Message, entry.Sender ?? Context.System.DeadLetters);
            }
        }
        finally
        {
            _batches.ExpectedReads = 0;
            // After a failure, the restarted actor handles the rest.
            if (next < entries.Length) Self.Tell(new MessageBatch(entries[next..]));
        }
    }

    private void Handle(object message, IActorRef sender)
    {
        if (_all.NumberFor(message) is { } owner && owner != _number)
        {
            // Inside a batch, a remote client's request is not filtered a second time.
            _all.Actors[owner].Tell(new MessageBatch([new Envelope(message, sender)]));
            return;
        }
        if (SiteIsolation.TryRefuse(_context, message, sender)) return;
        switch (message)
        {
            case ClientProtocol.Get get: OnGet(get, sender); break;
            case ClientProtocol.Put put: OnPut(put, ArrivalOf(put, sender)); break;
            case LeaderProtocol.RoutedRequest routed: OnRouted(routed, sender); break;
            case ClientProtocol.RunCommand command: OnClientCommand(command, sender); break;
            case IterationEnded:
                _isIterationOpen = false;
                _batches.Start();
                break;
            case HostedMessage led: _leaders.OnMessage(led, Now); break;
            case ClientProtocol.StrongKeyRequest request: OnRegister(request, ArrivalOf(request, sender)); break;
            case ReplyThroughShard.Arrived arrived: arrived.To.Tell(arrived.Reply, ActorRefs.NoSender); break;
            case LogProtocol.RelayedRequest relayed: RunStrong(relayed.Request, sender, relayed); break;
            case InternalCommand { Member.IsNone: false } read: RunAt(read.Member, new(read.Command), sender); break;
            case InternalCommand own: OnCommand(own.Command, new Arrival(sender)); break;
            case ClientProtocol.ListKeys list: _buckets.OnList(list, sender); break;
            case BatchProtocol.KeysUsed used: _context.Sizes.RecentIn(used.Bucket)?.Touch(used.Hashes.AsSpan()); break;
            case CountKeys count: _buckets.OnCount(count, sender); break;
            case ClientProtocol.ChangeBucket change: _buckets.OnChangeBucket(change, sender); break;
            case ClientProtocol.GetRing ask: OnGetRing(ask, sender); break;
            case AnnouncementProtocol.Watch watch: _context.Announcements.Actor.Tell(watch, sender); break;
            case WaitingRequest.Resumed resumed: OnResumed(resumed.Request, resumed.Budget, sender); break;
            case TransactionsActor.Run transaction: _context.Transactions().Tell(transaction, sender); break;
            case TransactionsActor.AwaitRelease released: OnReleased(released); break;
            case PacedCommand.Waiting yielded: _pacer.Add(yielded); break;
            case RequestEnded: _requestSlots.Release(); break;
            case AttemptRef.Failed failed: _router.OnAttemptFailed(failed); break;
            case LeaderProtocol.LeaderFound found: _router.OnLeaderFound(found); break;
            case AvailabilityChanged: _router.OnAvailabilityChanged(); break;
            case Alarm alarm: OnAlarm(alarm); break;
            case LeaderProtocol.FindLeader lookup: _candidacies.OnLookup(lookup, sender); break;
            case CurrentRing.RingChanged: OnRing(); break;
            case LeaderProtocol.PreVoteCast vote: _candidacies.OnPreVote(vote); break;
            case LeaderProtocol.TermPromised promised: _candidacies.OnPromised(promised); break;
            case ReplicaProtocol.ReplicaRefused: break; // a voter is asked again at the next lookup
            case ReplicaProtocol.LeadershipRequest ask when ask.Partition.Value < _context.Ring.PartitionCount:
                _leaders.OnAsked(ask, sender);
                break;
            case CloseLeaders: OnClose(sender); break;
            default: Unhandled(message); break;
        }
    }

    private void OnAlarm(Alarm alarm)
    {
        _router.OnAlarm(alarm);
        _pacer.OnAlarm(alarm, Now);
        _aggregates.OnAlarm(alarm);
        if (_early.IsDue(alarm)) RunEarly();
    }

    private void OnRing()
    {
        _candidacies.OnRing();
        _router.OnRing();
        RunEarly();
    }

    private void RunEarly()
    {
        foreach (var (routed, replyTo) in _early.TakeAll()) OnRouted(routed, replyTo, mayWait: false);
    }

    private Arrival ArrivalOf(ClientProtocol.ILeaderRequest request, IActorRef sender) =>
        new(ExplainedRefusal.For(sender, _context, request));

    private void OnGet(ClientProtocol.Get get, IActorRef client, bool hasWaited = false)
    {
        if (!_admission.Admit(get, client, asRegister: false, get.Quorum, out _, out var quorum)) return;
        _batches.AddRead(PreferenceListOf(get.Key, quorum), quorum, get, client, hasWaited);
    }

    /// <summary>Repeats a plain read or write whose key was reserved.</summary>
    private void OnReleased(TransactionsActor.AwaitRelease released)
    {
        var budget = Times.Longest(released.Deadline - Now, TimeSpan.Zero);
        if (released.Request is ClientProtocol.Put put) Dispatch(put, put.StartBy ?? released.Deadline, budget, released.Arrival);
        else OnGet((ClientProtocol.Get)released.Request with { Budget = budget }, released.Arrival.ReplyTo, hasWaited: true);
    }

    private void OnRouted(LeaderProtocol.RoutedRequest routed, IActorRef replyTo) => OnRouted(routed, replyTo, mayWait: true);

    /// <summary>Runs a routed request if this node is the leader of the request's term, or relays it to that leader.</summary>
    private void OnRouted(LeaderProtocol.RoutedRequest routed, IActorRef replyTo, bool mayWait)
    {
        var now = Now;
        var (leader, deadline) = (routed.Term.Leader, routed.StartBy ?? now + routed.StartTimeLeft);
        var budget = deadline > now ? deadline - now : TimeSpan.Zero;
        if (leader != _context.Self && _context.IsReachable(leader))
            _context.Peers.Link(leader).Tell(routed with { StartTimeLeft = budget }, replyTo);
        else if (_candidacies.Find(_context.Ring.PartitionOf(routed.Request.Key), routed.Term) is not { } mandate)
            replyTo.Tell(new LeaderProtocol.NotRouted(AttemptFailure.NotLeader));
        else if (!(mayWait && mandate.AwaitsRingAfter(_context.Ring.Epoch) && _early.TryHold(routed, deadline, replyTo)))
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
        if (request is ClientProtocol.Put put)
        {
            // A request from a link was decoded for this attempt. Any other may be sent again as it was.
            var own = arrival.ReplyTo is Links.ReplyRef ? put : put with { };
            (own.Budget, own.StartBy) = (budget, startBy);
            OnPut(own, arrival);
        }
        else if (request is ClientProtocol.RunCommand run) OnCommand(run with { Budget = budget, StartBy = startBy }, arrival);
        else OnRegister((ClientProtocol.StrongKeyRequest)request with { Budget = budget, StartBy = startBy }, arrival);
    }

    /// <summary>
    /// Passes the request to the router if this node is its origin and it needs an elected leader. Rejects it as busy if the
    /// router's queue is full, and delays it while its bucket is paused. Returns false if the caller must handle the request.
    /// </summary>
    private bool TryRoute(
        ClientProtocol.ILeaderRequest request, PreferenceList preferenceList, Quorum quorum, bool isStrong, in Arrival arrival)
    {
        // A bucket that has appeared since this coordinator was chosen may place the key in another partition.
        if (_all.NumberOf(preferenceList.Partition) != _number) RefuseAsBusy(request, arrival.ReplyTo);
        else if (_context.Ring.Pauses(request.Key.Bucket)) _admission.AwaitEndOfPause(request, arrival);
        else if (!arrival.MayRoute || !Mandate.IsRequired(_context.Ring, preferenceList, quorum)) return false;
        else if (_router.Waiting * _all.Actors.Count >= _requestSlots.Limit) RefuseAsBusy(request, arrival.ReplyTo);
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
        if (!_admission.Admit(put, client, asRegister: false, put.Quorum, out var bucket, out var quorum)
            || !_admission.AdmitValue(put, client, put.Value))
            return;
        if (!_context.Contexts.TryOpen(put.Key, put.Context.Span, out var context, out var error))
        {
            if (_context.Contexts.MayOpenLater(put.Key, put.Context.Span)) RefuseAsBusy(put, client);
            else Refuse(put, client, error);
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
        else if (coordinator is not { } node) FailWithoutLeader(put, isStrong: false, client);
        else if (node != _context.Self)
            _context.Peers.Link(node)
                .Tell(put with { ForwardedAtEpoch = preferenceList.Epoch, Budget = TimeToStart(put) }, client);
        // A repeated write may have been applied already.
        else if (_context.Sizes.Of(bucket)?.OnWrite(put.Key.Key, put.Key.Key.Length + put.Value?.Length ?? 0) is { } full
            && arrival.EarlierAttempts is null)
            Refuse(put, client, BadRequestCodec.Full(full));
        else StartWrite(new QuorumWrite.Write(put, context, bucket), preferenceList, quorum, arrival);
    }

    private void StartWrite(in QuorumWrite.Write write, PreferenceList preferenceList, Quorum quorum, in Arrival arrival)
    {
        var put = write.Put;
        var earlier = arrival.EarlierAttempts;
        if (put.SinceFirstAttempt > TimeSpan.Zero && Mandate.IsRequired(_context.Ring, preferenceList, quorum))
        {
            // The majority is out of reach, and may have applied an earlier attempt.
            if (arrival.Mandate is null)
            {
                FailWithoutLeader(put, isStrong: false, arrival.ReplyTo);
                return;
            }
            earlier = EarlierAttempts.OfResent(preferenceList, (put.StartBy ?? Now) - put.SinceFirstAttempt);
        }
        _batches.AddWrite(
            preferenceList, quorum, write with { Mandate = arrival.Mandate, EarlierAttempts = earlier }, arrival.ReplyTo);
    }

    private void OnRegister(ClientProtocol.StrongKeyRequest request, in Arrival arrival)
    {
        var client = arrival.ReplyTo;
        if (request.Key.Bucket.IsReserved && request.Command is not RegisterCommand.Get)
        {
            Refuse(request, client, InternalBuckets.Refusal(request.Key.Bucket));
            return;
        }
        if (!_admission.Admit(request, client, asRegister: true, asked: null, out _, out var quorum)
            || !_admission.AdmitValue(request, client, request.Command.NewData))
            return;
        var preferenceList = PreferenceListOf(request.Key, quorum);
        if (TryRoute(request, preferenceList, quorum, isStrong: true, arrival)) return;
        var coordinator = arrival.Mandate is null ? CoordinatorOf(preferenceList, request.ForwardedAtEpoch) : _context.Self;
        if (coordinator is not { } node) FailWithoutLeader(request, isStrong: true, client);
        else if (node != _context.Self)
            _context.Peers.Link(node)
                .Tell(request with { ForwardedAtEpoch = preferenceList.Epoch, Budget = TimeToStart(request) }, client);
        else RunStrong(arrival.EarlierAttempts is null ? request : request with { IsRepeat = true }, client);
    }

    /// <summary>
    /// Rejects client writes to internal buckets. A command that another node forwards is not checked again: it may be an
    /// <see cref="InternalCommand"/> of that node, and the wire format does not mark those.
    /// </summary>
    private void OnClientCommand(ClientProtocol.RunCommand request, IActorRef sender)
    {
        if (request.Key.Bucket.IsReserved && sender is not Links.ReplyRef && !InternalBuckets.OnlyReads(request))
            Refuse(request, sender, InternalBuckets.Refusal(request.Key.Bucket));
        else if (IsOnlyForNodes(request) && sender is not Links.ReplyRef)
            Refuse(request, sender, "The command is damaged. Nothing was done.");
        else if (request.Kind != InvocationKind.Spanning) OnCommand(request, ArrivalOf(request, sender));
        else if (_admission.BucketOf(request) is not { } bucket)
            Refuse(request, sender, BadRequestCodec.NoBucket(request.Key.Bucket));
        else ClientTransaction.Start(request, bucket, sender, _context);
    }

    private static bool IsOnlyForNodes(ClientProtocol.RunCommand request) =>
        request.Kind is InvocationKind.TransactionStep or InvocationKind.Evict
        || (request.Kind == InvocationKind.Rows && !RowRequest.IsOpenToClients(request.Invocation));

    private void OnCommand(ClientProtocol.RunCommand request, in Arrival arrival)
    {
        var client = arrival.ReplyTo;
        var isStrong = _admission.BucketOf(request) is { IsStrong: true };
        if (!_admission.Admit(request, client, isStrong, asked: null, out var bucket, out var quorum)) return;
        var preferenceList = PreferenceListOf(request.Key, quorum);
        if (TryRoute(request, preferenceList, quorum, isStrong, arrival)) return;
        var leader = arrival.Mandate is not null ? _context.Self
            : isStrong ? CoordinatorOf(preferenceList, request.ForwardedAtEpoch)
            : LeaderOf(preferenceList, request.ForwardedAtEpoch);
        if (leader is not { } node) FailWithoutLeader(request, isStrong, client);
        else if (node != _context.Self)
            _context.Peers.Link(node)
                .Tell(request with { ForwardedAtEpoch = preferenceList.Epoch, Budget = TimeToStart(request) }, client);
        else if (_isClosing)
            client.Tell(NotRun(request, client is Links.ReplyRef ? CommandFailure.Stopping : CommandFailure.Unreachable));
        // A restarted node receives requests shortly before it can reach its peers. The command would fail with too few
        // primaries, so reply Unreachable, which the sender retries.
        else if (client is Links.ReplyRef requester && !_context.IsReachable(requester.Node))
            client.Tell(NotRun(request, CommandFailure.Unreachable));
        else if (!isStrong && arrival.Mandate is null && !MayRunWithoutTerm(preferenceList, quorum))
            FailWithoutLeader(request, isStrong, client);
        else if (_pacer.Admit(request, arrival, Now) is { } replyTo)
        {
            var run = new LeaderRun(request, bucket, replyTo, Now, arrival.Mandate, arrival.EarlierAttempts);
            if (isStrong) RunStrong(arrival.EarlierAttempts is null ? request : request with { IsRepeat = true }, replyTo);
            else if (!_leaders.TryRun(preferenceList.Partition, run)) RefuseAsBusy(request, client);
        }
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
        if (request.StartBy < Now || request is ClientProtocol.Put || _admission.MustWait(request))
            client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
        else if (!TryTakeLogSlot(request)) RefuseAsBusy(request, client);
        else if (ring.PartitionOf(request.Key) is var partition)
            _outbox.Tell(_context.Logs.For(partition), new LogRequest(partition, request, relayed), client);
    }

    private void RunAt(NodeId member, LogProtocol.RelayedRequest relayed, IActorRef client)
    {
        if (member == _context.Self) RunStrong(relayed.Request, client, relayed);
        else _outbox.Tell(_context.Peers.Link(member), relayed, client);
    }

    private bool TryTakeLogSlot(ClientProtocol.ILeaderRequest request) => _context.LogSlots.TryTake()
        || (request is ClientProtocol.RunCommand run && InvocationFormat.AdvancesTransaction(run.Invocation)
            && _context.LogSlots.TryExceed());

    /// <summary>
    /// Like <see cref="CoordinatorOf"/>, but considers only primaries, because only they can hold all acknowledged writes.
    /// </summary>
    private NodeId? LeaderOf(PreferenceList preferenceList, RingEpoch forwardedAtEpoch)
    {
        if (forwardedAtEpoch > preferenceList.Epoch && preferenceList.IsPrimary(_context.Self)) return _context.Self;
        foreach (var primary in preferenceList.Candidates)
        {
            if (_context.IsReachable(primary)) return primary;
        }
        return null;
    }

    private static void FailWithoutLeader(ClientProtocol.ILeaderRequest request, bool isStrong, IActorRef client)
    {
        RequestCounters.OnNoLeader(request, isStrong, RequestResult.NotDone, TimeSpan.Zero);
        client.Tell(RoutedReplies.NoQuorum(request, RequestResult.NotDone));
    }

    private static ClientProtocol.CommandDone NotRun(ClientProtocol.RunCommand request, CommandFailure reason) =>
        new(request.Request, RequestResult.NotDone, reason, default);

    private void OnClose(IActorRef requester)
    {
        _isClosing = true;
        _pacer.Release(int.MaxValue, Now);
        _leaders.Close(() => requester.Tell(new LeadersClosed()));
    }

    private void OnResumed(ClientProtocol.IClientRequest request, TimeSpan budget, IActorRef sender)
    {
        if (request is ClientProtocol.Get get) OnGet(get with { Budget = budget }, sender);
        else if (request is ClientProtocol.ListKeys list) _buckets.OnList(list with { Budget = budget }, sender);
        else if (request is ClientProtocol.ILeaderRequest change)
            Dispatch(change, change.StartBy ?? Now + budget, budget, new Arrival(sender));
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
            : CoordinatorChoice.Of(preferenceList, _context.IsReachable);

    private void OnGetRing(ClientProtocol.GetRing ask, IActorRef sender)
    {
        if (ask.Known < _context.Ring.Epoch) sender.Tell(new ClientProtocol.RingReply(_context.Ring));
    }

    private TimeSpan TimeToStart(ClientProtocol.ILeaderRequest request)
    {
        if (request.StartBy is not { } startBy) return request.Budget;
        var left = startBy - Now;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private PreferenceList PreferenceListOf(BucketKey key, Quorum quorum) => _context.Ring.PreferenceList(key, quorum.N);

    /// <summary>
    /// Part of a graceful shutdown: rejects new commands and finishes those in flight. The reply is <see cref="LeadersClosed"/>.
    /// </summary>
    public sealed class CloseLeaders : ILocalMessage
    {
        public static readonly CloseLeaders Instance = new();
    }

    public sealed class LeadersClosed : ILocalMessage;

    private sealed class IterationEnded : ILocalMessage
    {
        public static readonly IterationEnded Instance = new();
    }
}
