using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Clients;
using KvStore.Node.Coordination;
using KvStore.Node.Counting;
using KvStore.Node.Health;
using KvStore.Node.Leaders;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Overload;
using KvStore.Node.Routing;
using KvStore.Node.Transactions;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// /user/kv/coordinator: the mailbox for the requests of its share of the partitions (<see cref="Coordinators"/>). It passes each
/// message to one of three stages: <see cref="RequestIntake"/>, <see cref="LeaderRouting"/> and <see cref="RequestRunner"/>. The
/// reads and writes of one loop iteration then start together.
/// <para>A failed child is not restarted, and its client times out with an unknown outcome. An invariant violation is
/// escalated.</para>
/// Invariant: there are at most <c>requests-in-flight</c> open requests, and further requests are rejected at once with BUSY.
/// </summary>
internal sealed class CoordinatorActor : UntypedActor
{
    private readonly RequestContext _context;
    private readonly CoordinatorShard _shard;
    private readonly Aggregates _aggregates;
    private readonly OpenBatches _batches;
    private readonly PartitionLeaders _leaders;
    private readonly CommandPacer _pacer;
    private readonly BucketRequests _buckets;
    private readonly RequestRunner _runner;
    private readonly LeaderRouting _routing;
    private readonly RequestIntake _intake;
    private bool _isIterationOpen;

    public CoordinatorActor(RequestContext context, RequestCapacity capacity, Coordinators all, int number)
    {
        var children = new RequestChildren(context, capacity, Context);
        var validator = new RequestValidator(context, capacity);
        _context = context;
        _shard = new CoordinatorShard(context, capacity, all, number, Self);
        _aggregates = new Aggregates(Context, context.Alarms, _shard.Outbox);
        _batches = new OpenBatches(context, capacity, _aggregates, _shard.Views, _shard.Outbox);
        _leaders = new PartitionLeaders(context, Self, Context.GetLogger(), _batches);
        _pacer = new CommandPacer(context, Self, released => _routing!.Route(released));
        _buckets = new BucketRequests(context, capacity, children);
        _runner = new RequestRunner(_shard, _batches, _leaders, _pacer);
        _routing = new LeaderRouting(_shard, validator, children, _runner);
        _intake = new RequestIntake(_shard, validator, _routing, _runner, _buckets, children);
    }

    public static Props Props(RequestContext context, RequestCapacity capacity, Coordinators all, int number) =>
        LocalProps.Of(() => new CoordinatorActor(context, capacity, all, number));

    /// <summary>Releases the slot of a child that failed to initialize, because it sends no <c>RequestEnded</c>.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        if (failure is ActorInitializationException) _shard.Slots.Release();
        return KvSupervision.OfRequests.Decider.Decide(failure);
    });

    /// <summary>
    /// Logs in and checks the clients that send to this actor's path through Akka.Remote. The sender's scope tells them apart.
    /// Reading its path instead would cost an allocation for some local addresses.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is not IWireMessage asked) return base.AroundReceive(receive, message);
        if (((IActorRefScope)Sender).IsLocal) return base.AroundReceive(receive, message);
        var request = ClientFilter.Open(asked, _context.Ring.Cluster, out var answer);
        if (answer is not null) Sender.Tell(answer);
        if (request is null) return true;
        if (_context.Clients() is not { } clients) return base.AroundReceive(receive, request);
        _ = clients.Forward(clients.RemotingOrigin, request, new ActorChannel(Sender, Self));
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
        _routing.Router.Stop();
        _pacer.Stop();
        _leaders.Stop();
        _batches.Stop();
        _aggregates.Stop();
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Coordinator);
        _shard.Views.Begin();
        try
        {
            if (message is MessageBatch batch) HandleAll(batch.Entries);
            else Handle(message, Sender);
        }
        finally
        {
            _shard.Outbox.Flush();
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
        if (_shard.All.NumberFor(message) is { } owner && owner != _shard.Number)
        {
            // Inside a batch, a remote client's request is not filtered a second time.
            _shard.All.Actors[owner].Tell(new MessageBatch([new Envelope(message, sender)]));
            return;
        }
        if (message is PeerRequest fromPeer) OnRequest(fromPeer.Message, fromPeer.Origin, sender);
        else OnRequest(message, RequestOrigin.Client, sender);
    }

    /// <summary>Handles the messages that carry a request on keys.</summary>
    private void OnRequest(object message, RequestOrigin origin, IActorRef sender)
    {
        switch (message)
        {
            case ClientProtocol.Get get: _intake.OnGet(new RequestEnvelope(get, origin, sender)); break;
            case LeaderProtocol.RoutedRequest attempt when origin.HasNodeRights:
                _routing.OnAttempt(attempt, origin, sender);
                break;
            case ClientProtocol.ILeaderRequest request: _intake.OnLeaderRequest(request, origin, sender); break;
            case InternalCommand own: _intake.OnInternal(own, sender); break;
            case LogProtocol.RelayedRequest relayed when origin.HasNodeRights:
                _runner.RunOnLog(new RequestEnvelope(relayed.Request, origin, sender), relayed);
                break;
            case WaitingRequest.Resumed resumed: _intake.OnResumed(resumed); break;
            case TransactionsActor.AwaitRelease released: _intake.OnReleased(released); break;
            case TransactionsActor.Run transaction: _context.Transactions().Tell(transaction, sender); break;
            case ClientProtocol.ListKeys list: _intake.OnList(new RequestEnvelope(list, origin, sender)); break;
            case CountKeys count: _buckets.OnCount(count, sender); break;
            case ClientProtocol.ChangeBucket change: _buckets.OnChangeBucket(change, sender); break;
            case AnnouncementProtocol.Watch watch: _context.Announcements.Actor.Tell(watch, sender); break;
            default: OnEvent(message, origin, sender); break;
        }
    }

    /// <summary>Handles the progress of requests, elections, and changes of the cluster.</summary>
    private void OnEvent(object message, RequestOrigin origin, IActorRef sender)
    {
        switch (message)
        {
            case IterationEnded: OnIterationEnded(); break;
            case HostedMessage led: _leaders.OnMessage(led, _shard.Now); break;
            case AttemptAddress.Replied replied: replied.To.Tell(replied.Reply, ActorRefs.NoSender); break;
            case RoutedClientCall.AttemptFailed failed: _routing.Router.OnAttemptFailed(failed); break;
            case RoutedClientCall.AnsweredLate late: RequestRouter.OnAnsweredLate(late); break;
            case CommandTurn.Yielded yielded: _pacer.Add(yielded.Take()); break;
            case RequestEnded: _shard.Slots.Release(); break;
            case BatchProtocol.KeysUsed used: _context.Sizes.RecentIn(used.Bucket)?.Touch(used.Hashes.AsSpan()); break;
            case BatchProtocol.LimitCrossed crossed: _context.Sizes.OnCrossedElsewhere(crossed.Bucket); break;
            case Alarm alarm: OnAlarm(alarm); break;

            case LeaderProtocol.FindLeader lookup: _routing.Candidacies.OnLookup(lookup, origin, sender); break;
            case LeaderProtocol.LeaderFound found: _routing.Router.OnLeaderFound(found); break;
            case LeaderProtocol.PreVoteCast vote: _routing.Candidacies.OnPreVote(vote); break;
            case LeaderProtocol.TermPromised promised: _routing.Candidacies.OnPromised(promised); break;
            case ReplicaProtocol.ReplicaRefused: break; // a voter is asked again at the next lookup
            case ReplicaProtocol.LeadershipRequest ask when ask.Partition.Value < _context.Ring.PartitionCount:
                _leaders.OnAsked(ask, sender);
                break;

            case AvailabilityChanged: _routing.Router.OnAvailabilityChanged(); break;
            case CurrentRing.RingChanged: _routing.OnRing(); break;
            case ClientProtocol.GetRing ask: OnGetRing(ask, sender); break;
            case CloseLeaders: OnClose(sender); break;
            default: Unhandled(message); break;
        }
    }

    private void OnIterationEnded()
    {
        _isIterationOpen = false;
        _batches.Start();
    }

    private void OnAlarm(Alarm alarm)
    {
        _routing.OnAlarm(alarm);
        _pacer.OnAlarm(alarm, _shard.Now);
        _aggregates.OnAlarm(alarm);
    }

    private void OnGetRing(ClientProtocol.GetRing ask, IActorRef sender)
    {
        if (ask.Known < _context.Ring.Epoch)
            sender.Tell(new ClientProtocol.RingReply(_context.Ring) { Time = _context.Clock.Now });
    }

    private void OnClose(IActorRef requester) => _runner.Close(() => requester.Tell(new LeadersClosed()));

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
