using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Node.Clocks;
using KvStore.Node.Membership;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// /user/kv/coordinator/strong-N: runs all requests on the strong keys for which this node is the first reachable primary. It
/// performs the effects of each key's <see cref="RegisterLeader"/>. A child of the coordinator. If it fails, its requests time
/// out at their senders, and the next request starts a new actor.
/// <para>Invariants: (1) a key has one leader on this node; (2) an acceptor's reply is passed to that leader only if it answers
/// the leader's latest prepare, accept or read.</para>
/// </summary>
internal sealed class StrongLeadersActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(20);

    private readonly RequestContext _context;
    private readonly Func<NodeId, bool> _isReachable;
    private readonly Dictionary<BucketKey, StrongLeader> _busy = [];
    private readonly Dictionary<long, StrongLeader> _requesters = [];
    private readonly Dictionary<PartitionId, PartitionClock> _clocks = [];
    private readonly IdleLeaders _resting = new();
    private readonly List<RegisterLeaderEffect> _effects = [];
    private readonly ulong _seed;
    private ulong _draws;
    private long _lastTag;
    private int _taken;
    private bool _isTicking;
    private RingEpoch _servedAt;

    public StrongLeadersActor(RequestContext context)
    {
        (_context, _servedAt) = (context, context.Ring.Epoch);
        // Reachability comes from gossip, not from link state, so that a reconnecting link does not fail requests.
        _isReachable = context.Reachability.IsReachable;
        _seed = context.Self.Low ^ (ulong)Now.Ticks;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(RequestContext context) => LocalProps.Of(() => new StrongLeadersActor(context));

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _context.LeaderCapacity.Leave(_taken);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tagged tagged:
                if (_requesters.TryGetValue(tagged.Tag, out var requester)) OnAnswer(requester, tagged.Answer);
                break;
            case ClientProtocol.RunCommand run:
                OnRun(run);
                break;
            case ClientProtocol.DoRegister register:
                Add(register.Key, new RegisterRequest(register.Request, register.Command, Now + register.Budget)
                {
                    IsRepeat = register.IsRepeat,
                    Tag = new Requester(Sender, IsCommand: false, Now),
                });
                break;
            case Tick:
                OnTick();
                break;
            case CurrentRing.RingChanged changed:
                OnRing(changed.Ring);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnRun(ClientProtocol.RunCommand run)
    {
        if (RestoreCodec.TryRead(run.Invocation, out var batch))
        {
            if (ReceivedRestoreBatch.Refusal(batch, run, _context) is { } refusal) Refuse(run, refusal);
            else Add(run, batch);
        }
        else if (!ReceivedCommand.TryRead(run, Now, out var sent, out var why)) Refuse(run, why);
        else if (sent.Keys.Length > 1) Refuse(run, "In a strong bucket a command can have only one key. Nothing was done.");
        else Add(run, new RegisterFunction(sent, _context.MaxValueBytes, () => Now, _context.Ring.Level, _context.Cursors));
    }

    private void Add(ClientProtocol.RunCommand run, IRegisterFunction function) =>
        Add(run.Key, new RegisterRequest(run.Request, function, Now + run.Budget)
        {
            IsRepeat = run.IsRepeat,
            Settled = run.Settled,
            Tag = new Requester(Sender, IsCommand: true, Now),
        });

    private void Refuse(ClientProtocol.RunCommand run, string why)
    {
        _context.LeaderCapacity.Leave(1);
        Sender.Tell(new ClientProtocol.BadRequest(run.Request, why));
    }

    private void Add(BucketKey key, RegisterRequest request)
    {
        _taken++;
        // Checks against the current ring, because the coordinator may have admitted the request under an earlier one.
        if (_context.Ring.Buckets.Find(key.Bucket) is not { IsStrong: true } bucket)
        {
            Tell(request, RegisterResult.NotDone(RegisterFailure.StaleRing));
            return;
        }
        if (!_busy.TryGetValue(key, out var leader))
        {
            leader = _resting.Take(key)
                ?? new StrongLeader(
                    key, new RegisterLeader(_context.Ballots, new RegisterOptions()) { IsReachable = _isReachable });
            _busy.Add(key, leader);
        }
        leader.Copies = bucket.Quorum.N;
        leader.Register.Add(request, _context.Ring.PreferenceList(key, leader.Copies), At(leader), _effects);
        Perform(leader);
        if (_isTicking) return;
        _isTicking = true;
        Timers.StartSingleTimer(Tick.Instance, Tick.Instance, TickEvery);
    }

    private void OnAnswer(StrongLeader leader, object answer)
    {
        switch (answer)
        {
            case ReplicaProtocol.RegisterAnswered m:
                leader.Register.OnReply(m.Node, m.Reply, At(leader), _effects);
                break;
            case ReplicaProtocol.ReplicaRefused { Refusal: Refusal.StaleEpoch } m:
                leader.Register.OnStaleRing(m.Node, m.Epoch, _effects);
                break;
            case ReplicaProtocol.ReplicaRefused m:
                leader.Register.OnRefused(m.Node, At(leader), _effects);
                break;
        }
        Perform(leader);
    }

    private void OnTick()
    {
        _isTicking = false;
        foreach (var leader in _busy.Values.ToList())
        {
            leader.Register.OnTick(At(leader), _effects);
            Perform(leader);
        }
        if (_busy.Count == 0) return;
        _isTicking = true;
        Timers.StartSingleTimer(Tick.Instance, Tick.Instance, TickEvery);
    }

    /// <summary>
    /// Applies a new ring. Idle leaders are discarded: they may cache values of dropped buckets, and obsolete ballots.
    /// </summary>
    private void OnRing(Ring ring)
    {
        if (ring.Epoch <= _servedAt) return;
        _resting.Clear();
        foreach (var leader in _busy.Values.ToList())
        {
            var isEmptied = !ring.Buckets.Admits(leader.Key.Bucket, _servedAt);
            leader.Register.OnPlan(ring.PreferenceList(leader.Key, leader.Copies), isEmptied, At(leader), _effects);
            Perform(leader);
        }
        _servedAt = ring.Epoch;
    }

    private void Perform(StrongLeader leader)
    {
        for (var i = 0; i < _effects.Count; i++) Perform(leader, _effects[i]);
        _effects.Clear();
        if (!leader.Register.IsIdle) return;
        Forget(leader);
        if (_busy.Remove(leader.Key)) _resting.Add(leader);
    }

    private void Perform(StrongLeader leader, RegisterLeaderEffect effect)
    {
        var plan = leader.Register.List;
        switch (effect)
        {
            case RegisterLeaderEffect.Prepare prepare:
                var question = new ReplicaProtocol.PrepareRegister(plan.Epoch, plan.Partition, leader.Key, prepare.Ballot);
                Ask(leader, prepare.To, question, prepare.IsRepeat);
                break;
            case RegisterLeaderEffect.Accept accept:
                Ask(leader, accept.To, new ReplicaProtocol.AcceptRegister(
                    plan.Epoch, plan.Partition, leader.Key, accept.Ballot, accept.Value)
                {
                    Next = accept.Next,
                }, accept.IsRepeat);
                break;
            case RegisterLeaderEffect.Read read:
                Ask(
                    leader, read.To, new ReplicaProtocol.ReadRegister(plan.Epoch, plan.Partition, leader.Key, read.Known),
                    read.IsMore);
                break;
            case RegisterLeaderEffect.RefreshRing refresh:
                _context.RingOwner.Tell(new RingCommands.AwaitEpoch(refresh.From, refresh.AtLeast));
                break;
            case RegisterLeaderEffect.Reply reply:
                Tell(reply.Request, reply.Result);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Ask(StrongLeader leader, ImmutableArray<NodeId> voters, IWireMessage question, bool isMore = false)
    {
        if (!isMore)
        {
            Forget(leader);
            leader.Tag = ++_lastTag;
            _requesters.Add(leader.Tag, leader);
        }
        var answers = new TaggedRef(Self, leader.Tag);
        foreach (var voter in voters) _context.ReplicasOf(voter).Tell(question, answers);
    }

    private void Forget(StrongLeader leader) => _requesters.Remove(leader.Tag);

    private void Tell(RegisterRequest request, RegisterResult result)
    {
        _taken--;
        _context.LeaderCapacity.Leave(1);
        var requester = (Requester)request.Tag!;
        RequestCounters.OnRegister(result, Now - requester.Since);
        if (!requester.IsCommand)
        {
            requester.Client.Tell(result.Answer is TypeMismatch met
                ? ClientProtocol.BadRequest.WrongType(request.Id, met.Type) with { Met = met }
                : new ClientProtocol.RegisterDone(request.Id, result.ToOutcome()));
            return;
        }
        requester.Client.Tell(
            new ClientProtocol.CommandDone(request.Id, result.Status, FailureOf(result.Failure), (byte[]?)result.Answer));
    }

    private static CommandFailure FailureOf(RegisterFailure? reason) => reason switch
    {
        null => CommandFailure.None,
        RegisterFailure.NoMajority => CommandFailure.TooFewPrimaries,
        RegisterFailure.Contention => CommandFailure.Contention,
        RegisterFailure.StaleRing => CommandFailure.StaleRing,
        RegisterFailure.TooManyChangesSince => CommandFailure.Forgotten,
        _ => throw new UnreachableException(),
    };

    /// <summary>
    /// Returns this node's time, the time that a majority of the key's primaries have reached, and a new pseudorandom number.
    /// </summary>
    private LeaderTime At(StrongLeader leader)
    {
        var partition = _context.Ring.PartitionOf(leader.Key);
        if (!_clocks.TryGetValue(partition, out var clock))
            _clocks.Add(
                partition,
                clock = new PartitionClock(NodeClock.Get(Context.System), _context.Current, _context.Peers, partition));
        var time = clock.Now;
        var random = unchecked(_seed + ++_draws * 0x9E37_79B9_7F4A_7C15);
        random = (random ^ random >> 30) * 0xBF58_476D_1CE4_E5B9;
        return new LeaderTime(time.Now, time.WallMilliseconds, random ^ random >> 31, time.Majority);
    }

    /// <summary>The client that awaits a reply, the kind of reply, and the request's start time.</summary>
    private sealed record Requester(IActorRef Client, bool IsCommand, TimeSpan Since);

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
