using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Homes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// /user/kv/coordinator/home-N: the commands on keys of one partition whose first owner in reach this node is. Carries out what its <see cref="Home"/> says;
/// each turn is a child. Parent: the coordinator. When it fails its commands end at their senders' deadlines, and the next command begins another one.
/// </summary>
public sealed class HomeActor : UntypedActor
{
    /// <summary>How long after a question to other homes it is looked who can still be reached.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    private readonly RequestContext _context;
    private readonly PartitionId _partition;
    private readonly Home _home;
    private readonly List<HomeEffect> _effects = [];
    private readonly Dictionary<(NodeId By, NodeId For), IActorRef> _askers = [];
    private readonly Func<NodeId, bool> _isReachable;
    private Ring? _ring;
    private PreferenceList _plan = null!;
    private Alarm? _alarm;
    private ulong _draws;
    private int _taken;

    public HomeActor(RequestContext context, PartitionId partition)
    {
        (_context, _partition, _isReachable) = (context, partition, context.IsReachable);
        _home = new Home(context.Self) { Bugs = context.HomeBugs };
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(RequestContext context, PartitionId partition) => LocalProps.Of(() => new HomeActor(context, partition));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfRequests;

    protected override void PostStop()
    {
        _context.Alarms.Cancel(_alarm);
        _context.HomePlaces.Leave(_taken);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Run run:
                OnRun(run);
                break;
            case QuorumTurn.Ended m:
                Leave(m.Turn.Calls.Count);
                _home.OnTurnEnded(m.Turn, m.IsDone, m.ReadAt, View(), _effects);
                break;
            case ReplicaProtocol.AskHome m:
                _askers[(m.From, m.For)] = Sender;
                _home.OnAsked(m.From, m.For, m.Number, m.Away, View(), _effects);
                break;
            case ReplicaProtocol.HomeYielded m:
                _home.OnYielded(m.Node, m.For, m.Number, View(), _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                _home.OnNotYielded(m.Node, m.Refusal == Refusal.Unreachable, View(), _effects);
                break;
            case Alarm alarm:
                if (alarm == _alarm) _home.OnTick(View(), _effects);
                break;
            case CloseHome:
                _home.OnClose(View(), _effects);
                break;
            default:
                Unhandled(message);
                break;
        }
        for (var i = 0; i < _effects.Count; i++) Perform(_effects[i]);
        _effects.Clear();
    }

    private void OnRun(Run run)
    {
        _taken++;
        var request = run.Request;
        if (RestoreCodec.TryRead(request.Invocation, out var batch))
        {
            if (SentBatch.Refusal(batch, request, _context) is { } refusal) Refuse(request, refusal);
            else Call(run, [.. batch.Keys.Select(key => request.Key with { Key = key.Key })], batch);
        }
        else if (!SentCommand.TryRead(request, Now, out var sent, out var why))
        {
            Refuse(request, why);
        }
        else if (sent.Keys.Length > 1 && !sent.Keys.All(key => run.Bucket.KeepsTogether(request.Key.Key, key.Key)))
        {
            Refuse(request, "The keys of the command do not live together. Nothing was done.");
        }
        else
        {
            Call(run, sent.Keys, new CommandFunction(sent, Draw(request.Request), _context.MaxValueBytes, () => Now, _context.Ring.Level, _context.Cursors));
        }
    }

    private void Call(Run run, BucketKey[] keys, IKeyFunction function)
    {
        var request = run.Request;
        var call = new HomeCall(request, function, Now + request.Budget, Sender) { IsRepeat = request.IsRepeat, Settled = request.Settled };
        _home.OnCall(keys, run.Bucket, call, View(), _effects);
    }

    private void Refuse(ClientProtocol.RunCommand request, string why)
    {
        Leave(1);
        Sender.Tell(new ClientProtocol.BadRequest(request.Request, why));
    }

    private void Leave(int places)
    {
        _taken -= places;
        _context.HomePlaces.Leave(places);
    }

    /// <summary>For commands that choose: another number for each, and the same in every repetition of a run.</summary>
    private ulong Draw(RequestId request) => request.Session * 0x9E3779B97F4A7C15 ^ (request.Sequence + ++_draws) * 0xD1B54A32D192ED03;

    private HomeView View()
    {
        if (_context.Ring is var ring && ring != _ring) (_ring, _plan) = (ring, ring.PreferenceList(_partition, ring.Replicas));
        var opinion = _context.Reachability.Opinion.Version << 32;
        foreach (var owner in _plan.OldPrimaries) opinion += (uint)_context.Peers.ChangesOf(owner);
        return new HomeView(_plan, opinion, _isReachable, Now);
    }

    /// <summary>What was sent to a bucket that was dropped or emptied meanwhile must not get into what is now.</summary>
    private void Begin(KeyTurn turn, bool reads)
    {
        if (_ring!.Buckets.Find(turn.Bucket.Name)?.CreatedAt == turn.Bucket.CreatedAt)
        {
            _context.Requests.OnStarted("turn");
            Context.ActorOf(QuorumTurn.Props(_context, _ring.PreferenceList(_partition, turn.Bucket.Quorum.N), turn, reads));
            return;
        }
        foreach (var call in turn.Calls) ((HomeCall)call).Tell(CommandResult.NotDone, CommandFailure.StaleRing);
        Leave(turn.Calls.Count);
        _home.OnTurnEnded(turn, isDone: false, readAt: null, View(), _effects);
    }

    private void Perform(HomeEffect effect)
    {
        switch (effect)
        {
            case HomeEffect.Begin begin:
                Begin(begin.Turn, begin.Reads);
                break;
            case HomeEffect.Refuse refuse:
                Leave(1);
                ((HomeCall)refuse.Call).Tell(CommandResult.NotDone, refuse.Failure);
                break;
            case HomeEffect.Ask ask:
                _context.Peers.Link(ask.Node).Tell(new ReplicaProtocol.AskHome(_plan.Epoch, _partition, _context.Self, ask.For, ask.Number, ask.Away));
                break;
            case HomeEffect.Yield yield:
                if (_askers.Remove((yield.Node, yield.For), out var asker))
                    asker.Tell(new ReplicaProtocol.HomeYielded(_context.Self, _partition, yield.For, yield.Number));
                break;
            case HomeEffect.StartTimer:
                _context.Alarms.Set(ref _alarm, Moment, Self);
                break;
            case HomeEffect.Closed:
                Context.Parent.Tell(HomeClosed.Instance);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>From the coordinator: run this here. Answered to its sender by <see cref="ClientProtocol.CommandDone"/>.</summary>
    public sealed record Run(ClientProtocol.RunCommand Request, BucketDefinition Bucket) : ILocalMessage;

    /// <summary>From the coordinator: end the turns that have begun. Answered by <see cref="HomeClosed"/>.</summary>
    public sealed class CloseHome : ILocalMessage
    {
        public static readonly CloseHome Instance = new();
    }

    public sealed class HomeClosed : ILocalMessage
    {
        public static readonly HomeClosed Instance = new();
    }
}
