using System.Collections.Immutable;
using KvStore.Core.Coordination;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.Tests.Checking;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// Simulates one strong key on a few nodes, one of which is replaced during the run. A seed picks the next message or timer, and
/// messages may be lost or duplicated. Stable storage is a dictionary, updated before an acceptor replies.
/// <see cref="MoveCoordinator"/> performs the replacement; the ring log is not simulated.
/// </summary>
internal sealed class RegisterWorld
{
    private static readonly Ring FirstRing = Rings.Of(4, partitions: 64);
    private static readonly RingPlan Replacement = Plan();

    private readonly Random _random;
    private readonly PartitionId _partition;
    private readonly List<Action> _bag = [];
    private readonly List<Action> _timers = [];
    private readonly List<Action> _echoes = [];
    private readonly Dictionary<NodeId, RegisterReplica> _replicas = [];
    private readonly Dictionary<NodeId, AcceptorState<RegisterValue>> _stored = [];
    private readonly Dictionary<NodeId, BallotSource> _ballots = [];
    private readonly Dictionary<NodeId, Ring> _known = [];
    private readonly List<IWorldClient> _clients = [];
    private readonly MoveCoordinator _moveCoordinator;
    private readonly HashSet<NodeId> _reaffirming = [];
    private Ring _ring;
    private long _time;
    private ulong _requests;

    /// <param name="seed">The seed that picks each next event.</param>
    /// <param name="clients">Creates the clients; null for three that each use a different leader.</param>
    public RegisterWorld(int seed, Func<RegisterWorld, IEnumerable<IWorldClient>>? clients = null)
    {
        _random = new Random(seed);
        _ring = FirstRing;
        _moveCoordinator = new MoveCoordinator(new MoveOptions { MaxMoving = 64 });
        var victim = Rings.Node(1);
        _partition = _ring.Partitions.First(partition => _ring.PreferenceList(partition, 3).Primaries.Contains(victim));
        foreach (var node in Enumerable.Range(1, 5).Select(Rings.Node))
        {
            _replicas[node] = new RegisterReplica(_ring.Epoch);
            _stored[node] = AcceptorState<RegisterValue>.Empty;
            _ballots[node] = new BallotSource(node, 1);
            _known[node] = _ring;
        }

        _clients.AddRange(
            clients?.Invoke(this)
            ?? Enumerable.Range(2, 3).Select(node => new RegisterClient(this, new LeaderNode(this, Rings.Node(node), 0), 7)));
    }

    public List<RegisterCall> History { get; } = [];

    /// <summary>The first step at which the acceptor may be replaced.</summary>
    public int ReplacedFrom { get; init; }

    /// <summary>Whether some messages are redelivered long after their operation has ended.</summary>
    public bool HasEchoes { get; init; }

    public Random Random => _random;

    public long Time => _time;

    /// <summary>Returns the key's acceptors, according to the ring that the node knows.</summary>
    public PreferenceList ListAt(NodeId node) => _known[node].PreferenceList(_partition, 3);

    public long Tick() => ++_time;

    public void Run()
    {
        if (ReplacedFrom == 0)
            MuchLater(() => OnRing(Replacement.Next));
        foreach (var client in _clients)
            client.Next();
        for (var step = 0; step < 6_000 && _clients.Any(client => !client.IsFinished); step++)
        {
            if (step + 1 == ReplacedFrom)
                MuchLater(() => OnRing(Replacement.Next));
            if (_echoes.Count > 0 && _random.Next(10) == 0)
                Later(_echoes[_random.Next(_echoes.Count)]);
            Step();
        }

        foreach (var client in _clients)
            client.GiveUp();
    }

    public RequestId NewRequest() => new(7, ++_requests);

    /// <summary>Schedules an action after all other events.</summary>
    public void MuchLater(Action action) => _timers.Add(action);

    /// <summary>Gives the node the current ring.</summary>
    public void Learn(NodeId node) => _known[node] = _ring;

    /// <summary>
    /// Sends a request to an acceptor and delivers its reply, which is null if the epoch is stale. Either may be lost or
    /// duplicated. A busy acceptor replies without a value.
    /// </summary>
    public void Ask(
        NodeId to,
        Func<
            RegisterReplica, AcceptorState<RegisterValue>,
            (AcceptorReply<RegisterValue>? Reply, AcceptorState<RegisterValue> Next)> question,
        Action<(AcceptorReply<RegisterValue>? Reply, bool IsBusy)> answer) => Send(() =>
    {
        if (_random.Next(20) == 0)
        {
            Send(() => answer((null, true)));
            return;
        }

        (var reply, _stored[to]) = question(_replicas[to], _stored[to]);
        Send(() => answer((reply, false)));
    });

    /// <summary>Returns the newest epoch that an acceptor knows.</summary>
    public RingEpoch FenceAt(NodeId node) => _replicas[node].Fence;

    /// <summary>Schedules an action at a time that the seed chooses.</summary>
    public void Later(Action action) => _bag.Add(action);

    public void Send(Action deliver)
    {
        if (_random.Next(20) == 0)
            return;
        _bag.Add(deliver);
        if (HasEchoes)
            _echoes.Add(deliver);
        if (_random.Next(25) == 0)
            _bag.Add(deliver);
    }

    /// <summary>Carries out a rewrite's effects until its reply, which goes to <paramref name="onReply"/>.</summary>
    private void Perform(NodeId at, RegisterRewrite operation, List<RegisterRewriteEffect> effects, Action<RequestResult> onReply)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case RegisterRewriteEffect.SendPrepare prepare:
                    ToAcceptor(at, prepare.To, prepare.Ballot, null, operation, onReply);
                    break;
                case RegisterRewriteEffect.SendAccept accept:
                    ToAcceptor(at, accept.To, accept.Ballot, accept.Value, operation, onReply);
                    break;
                case RegisterRewriteEffect.StartTimer timer when timer.Number != 0 || _random.Next(12) == 0:
                    _timers.Add(() => Call(at, operation, onReply, list => operation.OnTimer(timer.Number, list)));
                    break;
                case RegisterRewriteEffect.RefreshRing:
                    Later(() =>
                    {
                        Learn(at);
                        Call(at, operation, onReply, list =>
                            operation.OnPreferenceList(_known[at].PreferenceList(_partition, 3), list));
                    });
                    break;
                case RegisterRewriteEffect.Reply reply:
                    onReply(reply.Result);
                    break;
            }
        }
    }

    private void Step()
    {
        if (_bag.Count == 0 && _timers.Count == 0)
        {
            Direct(effects => _moveCoordinator.OnTick(_ => true, effects));
            foreach (var client in _clients)
                client.Wake();
            return;
        }

        var bag = _bag.Count == 0 || (_timers.Count > 0 && _random.Next(30) == 0) ? _timers : _bag;
        var index = _random.Next(bag.Count);
        var action = bag[index];
        bag[index] = bag[^1];
        bag.RemoveAt(bag.Count - 1);
        Tick();
        action();
    }

    private void ToAcceptor(
        NodeId at, NodeId to, Ballot ballot, RegisterValue? value, RegisterRewrite operation, Action<RequestResult> onReply)
    {
        var epoch = _known[at].Epoch;
        Send(() =>
        {
            if (_random.Next(20) == 0)
            {
                Send(() => Call(at, operation, onReply, list => operation.OnBusy(to, (ulong)_random.Next(), list)));
                return;
            }

            var reply = value is null
                ? _replicas[to].OnPrepare(ballot.Epoch, ballot, _stored[to], out var next)
                : _replicas[to].OnAccept(ballot.Epoch, ballot, value, _stored[to], out next);
            _stored[to] = next;
            if (reply is null)
                Send(() => Call(at, operation, onReply, list => operation.OnStaleRing(to, _replicas[to].Fence, list)));
            else
                Send(() => Call(at, operation, onReply, list => operation.OnReply(to, reply, (ulong)_random.Next(), list)));
        });
        Invariant.Check(epoch >= ballot.Epoch);
    }

    private void Call(
        NodeId at, RegisterRewrite operation, Action<RequestResult> onReply, Action<List<RegisterRewriteEffect>> call)
    {
        var effects = new List<RegisterRewriteEffect>();
        call(effects);
        Perform(at, operation, effects, onReply);
    }

    private static RingPlan Plan()
    {
        RingPlanner.Plan(FirstRing, [new RingChange.Replace(Rings.Node(1), Rings.Member(5))], null, out var plan);
        return plan!;
    }

    private void OnRing(Ring ring)
    {
        _ring = ring;
        foreach (var node in _known.Keys.ToList())
            Send(() => Learn(node));
        Direct(effects => _moveCoordinator.OnRing(ring, _ => true, effects));
    }

    private void Direct(Action<List<MoveEffect>> call)
    {
        var effects = new List<MoveEffect>();
        call(effects);
        foreach (var effect in effects)
            Carry(effect);
    }

    private void Carry(MoveEffect effect)
    {
        switch (effect)
        {
            case MoveEffect.Propose propose:
                Later(() => OnRing(propose.Ring));
                break;
            case MoveEffect.AskFence fence when fence.Partition != _partition:
                Direct(list => _moveCoordinator.OnFenced(fence.Primary, fence.Partition, fence.Epoch, _ => true, list));
                break;
            case MoveEffect.AskFence fence:
                Send(() => Fence(fence));
                break;
            case MoveEffect.AskFill fill:
                Later(() =>
                    Direct(list => _moveCoordinator.OnFilled(fill.Fill.Receiver, fill.Partition, fill.Epoch, _ => true, list)));
                break;
            case MoveEffect.AskReaffirm reaffirm when reaffirm.Partition != _partition:
                Direct(
                    list => _moveCoordinator.OnReaffirmed(reaffirm.Primary, reaffirm.Partition, reaffirm.Epoch, _ => true, list));
                break;
            case MoveEffect.AskReaffirm reaffirm when _reaffirming.Add(reaffirm.Primary):
                Later(() => Reaffirm(reaffirm));
                break;
        }
    }

    private void Fence(MoveEffect.AskFence fence)
    {
        Learn(fence.Primary);
        _replicas[fence.Primary].OnFence(fence.Epoch);
        Send(() => Direct(list => _moveCoordinator.OnFenced(fence.Primary, fence.Partition, fence.Epoch, _ => true, list)));
    }

    private void Reaffirm(MoveEffect.AskReaffirm ask)
    {
        Learn(ask.Primary);
        foreach (var primary in ListAt(ask.Primary).NewPrimaries.Where((_, place) => place != Time % 3))
            _replicas[primary].OnFloor(_replicas[ask.Primary].Floor);
        var operation = new RegisterRewrite(
            ListAt(ask.Primary), TimeSpan.FromSeconds(5), _ballots[ask.Primary], new RegisterOptions());
        Call(ask.Primary, operation, OnEnd, list => operation.Start(TimeSpan.Zero, list));

        void OnEnd(RequestResult result)
        {
            _reaffirming.Remove(ask.Primary);
            if (result == RequestResult.Done)
                Send(() => Direct(list => _moveCoordinator.OnReaffirmed(ask.Primary, ask.Partition, ask.Epoch, _ => true, list)));
            else
                Later(() => Reaffirm(ask));
        }
    }
}
