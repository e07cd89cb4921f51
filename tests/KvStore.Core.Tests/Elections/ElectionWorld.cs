using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Elections;

/// <summary>
/// A seeded model of one partition with the primaries A, B and C, and the node D. Each has a real <see cref="Election"/> and
/// <see cref="PartitionRoute"/>, and its own view of which nodes are slow. Messages are delayed and reordered, and one link may
/// be cut. A replica is reduced to its durable promise.
/// </summary>
internal sealed class ElectionWorld
{
    private static readonly NodeId[] Members = [A, B, C, D];
    private static readonly PreferenceList PreferenceList = Settled();
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(1);

    private readonly Random _random;
    private readonly PriorityQueue<Action, (TimeSpan At, long Order)> _events = new();
    private readonly Dictionary<NodeId, Process> _processes = Members.ToDictionary(node => node, node => new Process(node));
    private readonly Dictionary<NodeId, Term> _promised = Members.ToDictionary(node => node, _ => Term.None);
    private readonly HashSet<(NodeId Observer, NodeId Node)> _slow = [];
    private readonly Dictionary<RoutedCall, NodeId> _unanswered = [];
    private (NodeId, NodeId) _cut;
    private TimeSpan _now;
    private long _order;
    private bool _hasFaults;

    public ElectionWorld(int seed)
    {
        _random = new Random(seed);
        var origins = _random.Next(1, 1 << Members.Length);
        foreach (var node in Members.Where((_, index) => (origins >> index & 1) == 1))
            Every(TimeSpan.FromMilliseconds(100), () => Call(_processes[node]));
        Every(PartitionRoute.TickInterval, Tick);
        Every(TimeSpan.FromMilliseconds(200), InjectFaults);
    }

    /// <summary>The terms in the order in which they were won.</summary>
    public List<Term> Won { get; } = [];

    /// <summary>The origins of the calls of the last run that passed their deadlines without a reply.</summary>
    public IEnumerable<NodeId> Unserved => _unanswered.Where(call => call.Key.Deadline < _now).Select(call => call.Value);

    /// <summary>With faults, views change, messages are lost and nodes restart. Without, the last views remain.</summary>
    public void Run(int seconds, bool hasFaults)
    {
        _hasFaults = hasFaults;
        _unanswered.Clear();
        for (var end = _now + TimeSpan.FromSeconds(seconds); _events.TryPeek(out var next, out var due) && due.At < end;)
        {
            _events.Dequeue();
            _now = due.At;
            next();
        }
    }

    public override string ToString() =>
        $"cut {_cut.Item1.Low}-{_cut.Item2.Low}, slow {string.Join(' ', _slow.Select(p => $"{p.Observer.Low}:{p.Node.Low}"))}, "
        + $"leaders {string.Join(' ', Won.TakeLast(6).Select(term => term.Leader.Low))}";

    private void InjectFaults()
    {
        if (!_hasFaults) return;
        var restarted = AnyMember();
        if (_random.Next(3) == 0) _processes[restarted] = new Process(restarted);
        _cut = _random.Next(2) == 0 ? (AnyMember(), AnyMember()) : default;
        _slow.Clear();
        for (var left = _random.Next(8); left > 0; left--) _slow.Add((AnyMember(), Members[_random.Next(3)]));
        foreach (var process in _processes.Values) Route(process, process.Route.OnAvailabilityChanged);
    }

    private void Tick()
    {
        foreach (var process in _processes.Values.Where(process => process.Route.NeedsTick)) Route(process, process.Route.OnTick);
    }

    private void Call(Process origin)
    {
        var call = new RoutedCall(_now, _now + Budget);
        _unanswered.Add(call, origin.Node);
        Route(origin, (in view, effects) => origin.Route.OnCall(call, view, effects));
    }

    private void Route(Process origin, Step<RouteEffect> step)
    {
        foreach (var effect in EffectsOf(origin, step))
        {
            if (effect is RouteEffect.Send send) Attempt(origin, send.Call);
            if (effect is RouteEffect.Lookup lookup) LookUp(origin, lookup);
        }
    }

    private void Attempt(Process origin, RoutedCall call)
    {
        var term = call.Term;
        var via = call.Via;
        var attempt = call.Attempts;
        // A relay that cannot reach the leader refuses the attempt itself.
        var target = AreLinked(via, term.Leader) ? term.Leader : via;
        Relay(origin.Node, via, target, () =>
        {
            var isDone = target == term.Leader && TryWrite(term);
            Relay(target, via, origin.Node, () =>
            {
                if (!call.TryEndAttempt(attempt)) return;
                if (isDone) _unanswered.Remove(call);
                else
                    Route(origin, (in view, effects) =>
                        origin.Route.OnAttemptFailed(call, AttemptFailure.NotLeader, view, effects));
            });
        });
    }

    private bool TryWrite(Term term)
    {
        if (_processes[term.Leader].Election.Mandate is not { IsRevoked: false } mandate || mandate.Term != term) return false;
        var view = ViewOf(term.Leader);
        if (_promised[term.Leader] == term && view.IsMajority(node => view.IsRoutable(node) && Promise(node, term) == term))
            return true;
        mandate.Revoke();
        return false;
    }

    private void LookUp(Process origin, RouteEffect.Lookup lookup) => Relay(origin.Node, lookup.Via, lookup.Candidate, () =>
    {
        var candidate = _processes[lookup.Candidate];
        candidate.Lookups.Enqueue(result => Relay(lookup.Candidate, lookup.Via, origin.Node, () =>
            Route(origin, (in view, effects) =>
                origin.Route.OnLookupResult(lookup.Candidate, lookup.Via, result, view, effects))));
        Elect(candidate, (in view, effects) => candidate.Election.OnLookup(lookup.MinTerm, view, effects));
    });

    private void Elect(Process candidate, Step<ElectionEffect> step)
    {
        var election = candidate.Election;
        foreach (var effect in EffectsOf(candidate, step))
        {
            switch (effect)
            {
                case ElectionEffect.Poll(var voter, var round):
                    Ask(candidate, voter, () => PreVote.Of(_promised[voter], ViewOf(voter)),
                        vote => (in view, effects) => election.OnPreVote(voter, round, vote, view, effects));
                    break;
                case ElectionEffect.RequestPromise(var voter, var term):
                    Ask(candidate, voter, () => Promise(voter, term),
                        promised => (in view, effects) => election.OnPromised(voter, promised, view, effects));
                    break;
                case ElectionEffect.Reply(var result):
                    while (candidate.Lookups.TryDequeue(out var reply)) reply(result);
                    break;
                default:
                    Won.Add(election.Mandate!.Term);
                    break;
            }
        }
    }

    private void Ask<T>(Process candidate, NodeId voter, Func<T> answer, Func<T, Step<ElectionEffect>> onAnswer) =>
        Send(candidate.Node, voter, () =>
        {
            var step = onAnswer(answer());
            Send(voter, candidate.Node, () => Elect(candidate, step));
        });

    /// <summary>Runs a step, unless the process has ended.</summary>
    private List<T> EffectsOf<T>(Process process, Step<T> step)
    {
        List<T> effects = [];
        if (_processes[process.Node] == process) step(ViewOf(process.Node), effects);
        return effects;
    }

    private Term Promise(NodeId node, Term term) => _promised[node] = Term.Max(_promised[node], term);

    private PartitionView ViewOf(NodeId observer) =>
        new(PreferenceList, node => AreLinked(observer, node), node => _slow.Contains((observer, node)), _now);

    private bool AreLinked(NodeId from, NodeId to) => from == to || (_cut != (from, to) && _cut != (to, from));

    private NodeId AnyMember() => Members[_random.Next(Members.Length)];

    private void Relay(NodeId from, NodeId via, NodeId to, Action arrive) => Send(from, via, () => Send(via, to, arrive));

    private void Send(NodeId from, NodeId to, Action arrive)
    {
        if (!AreLinked(from, to) || (_hasFaults && _random.Next(20) == 0)) return;
        After(TimeSpan.FromMilliseconds(_random.Next(_hasFaults && _random.Next(10) == 0 ? 500 : 10)), arrive);
    }

    private void Every(TimeSpan interval, Action action) => After(interval, () =>
    {
        action();
        Every(interval, action);
    });

    private void After(TimeSpan delay, Action action) => _events.Enqueue(action, (_now + delay, _order++));

    private delegate void Step<T>(in PartitionView view, List<T> effects);

    /// <summary>The state of a node that a restart loses.</summary>
    private sealed class Process(NodeId node)
    {
        public NodeId Node => node;

        public Election Election { get; } = new(node);

        public PartitionRoute Route { get; } = new();

        public Queue<Action<ElectionResult>> Lookups { get; } = new();
    }
}
