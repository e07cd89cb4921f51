using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Leaders;

/// <summary>
/// Simulates the leaders of one partition on its primaries, delivering their messages in an order that a seed determines.
/// Messages between two nodes arrive in order, or not at all if their connection is cut; occasionally one is lost. Connections
/// break and recover one at a time, so any two nodes can always reach each other through the third. Checks that no two batches
/// ever run concurrently.
/// </summary>
internal sealed class LeaderWorld
{
    private static readonly BucketDefinition Bucket = new(
        BucketName.Default, RingEpoch.First, BucketPolicy.Siblings, Quorum.Default, null);
    private static readonly PreferenceList PreferenceList = Settled();
    private static readonly (NodeId, NodeId)[] Pairs = [(A, B), (A, C), (B, C)];

    private readonly Random _random;
    private readonly bool _breaks;
    private readonly NodeId[] _nodes = [A, B, C];
    private readonly Dictionary<NodeId, TermlessBatchScheduler> _leaders = [];
    private readonly Dictionary<NodeId, ulong> _opinions = [];
    private readonly Dictionary<
        (NodeId From, NodeId To), Queue<(bool IsAsk, NodeId For, ulong Number, ImmutableArray<NodeId> Unreachable)>> _lines = [];
    private readonly Queue<(NodeId Requester, NodeId Unreachable)> _refusals = new();
    private readonly List<(NodeId Leader, CommandBatch Batch)> _batches = [];
    private readonly List<LeaderEffect> _effects = [];
    private TimeSpan _now = TimeSpan.FromSeconds(10);
    private (NodeId One, NodeId Other)? _cut;
    private ulong _requests;

    public LeaderWorld(int seed, (NodeId, NodeId)? cut, bool breaks = false)
    {
        _random = new Random(seed);
        _cut = cut;
        _breaks = breaks;
        foreach (var node in _nodes)
        {
            _leaders.Add(node, new TermlessBatchScheduler(node));
            _opinions.Add(node, 1);
        }
    }

    /// <summary>The number of calls that are neither in a batch nor rejected.</summary>
    public int Open { get; private set; }

    public int MaxConcurrentBatches { get; private set; }

    /// <summary>Submits calls at random leaders and waits for all of them. Returns false if some never complete.</summary>
    public bool Run(int calls)
    {
        for (var step = 0; step < 100 * calls; step++)
        {
            _now += TimeSpan.FromMilliseconds(_random.Next(_random.Next(10) == 0 ? 1500 : 20));
            if (_breaks && _random.Next(15) == 0) BreakOrRepair();
            var choice = _random.Next(10);
            if (calls > 0 && choice < 3)
            {
                calls--;
                Call(_nodes[_random.Next(3)], _random.Next(2));
            }
            else if (choice < 8) Deliver();
            else if (choice == 8) EndBatch();
            else Tick();
        }
        for (var step = 0; step < 100_000 && (Open > 0 || _batches.Count > 0); step++)
        {
            _now += TimeSpan.FromMilliseconds(1);
            if (_random.Next(3) == 0) EndBatch();
            else if (_random.Next(10) == 0) Tick();
            else Deliver();
        }
        return Open == 0 && _batches.Count == 0;
    }

    private LeaderView ViewOf(NodeId node) => new(PreferenceList, _opinions[node], other => IsOpen(node, other), _now);

    private bool IsOpen(NodeId one, NodeId other) => _cut is not { } cut || !(cut == (one, other) || cut == (other, one));

    private void Call(NodeId node, int key)
    {
        Open++;
        var call = new BatchCall(new RequestId(1, ++_requests), NoFunction.Instance, TimeSpan.MaxValue);
        _leaders[node].OnCall([new BucketKey(BucketName.Default, Key.Of($"k{key}"))], Bucket, call, ViewOf(node), _effects);
        Perform(node);
    }

    private void Deliver()
    {
        if (_refusals.TryDequeue(out var refusal))
        {
            _leaders[refusal.Requester].OnYieldFailed(
                refusal.Unreachable, isUnreachable: true, ViewOf(refusal.Requester), _effects);
            Perform(refusal.Requester);
            return;
        }
        var full = _lines.Where(line => line.Value.Count > 0 && IsOpen(line.Key.From, line.Key.To)).Select(line => line.Key)
            .ToList();
        if (full.Count == 0) return;
        var (from, to) = full[_random.Next(full.Count)];
        var (isAsk, @for, number, away) = _lines[(from, to)].Dequeue();
        if (_random.Next(20) == 0) return;
        if (isAsk) _leaders[to].OnAsked(from, @for, number, away, ViewOf(to), _effects);
        else _leaders[to].OnYielded(from, @for, number, ViewOf(to), _effects);
        Perform(to);
    }

    private void EndBatch()
    {
        if (_batches.Count == 0) return;
        var (leader, batch) = _batches[_random.Next(_batches.Count)];
        _batches.Remove((leader, batch));
        _leaders[leader].OnBatchEnded(batch, isDone: true, _now, ViewOf(leader), _effects);
        Perform(leader);
    }

    private void Tick()
    {
        var node = _nodes[_random.Next(3)];
        _leaders[node].OnTick(ViewOf(node), _effects);
        Perform(node);
    }

    private void Perform(NodeId node)
    {
        foreach (var effect in _effects)
        {
            switch (effect)
            {
                case LeaderEffect.RequestYield ask:
                    Send(node, ask.Node, (true, ask.For, ask.Number, ask.Unreachable));
                    break;
                case LeaderEffect.Yield yield:
                    Send(node, yield.Node, (false, yield.For, yield.Number, []));
                    break;
                case LeaderEffect.Begin begin:
                    Open -= begin.Batch.Calls.Count;
                    _batches.Add((node, begin.Batch));
                    MaxConcurrentBatches = Math.Max(
                        MaxConcurrentBatches, _batches.Select(batch => batch.Leader).Distinct().Count());
                    break;
            }
        }
        _effects.Clear();
    }

    private void Send(NodeId from, NodeId to, (bool IsAsk, NodeId For, ulong Number, ImmutableArray<NodeId> Unreachable) message)
    {
        if (!_lines.TryGetValue((from, to), out var line)) _lines.Add((from, to), line = new());
        if (IsOpen(from, to)) line.Enqueue(message);
        else _refusals.Enqueue((from, to));
    }

    /// <summary>Requests in flight fail immediately. Replies may wait for the next connection.</summary>
    private void BreakOrRepair()
    {
        var isBroken = _cut is not null;
        var (one, other) = _cut ?? Pairs[_random.Next(Pairs.Length)];
        _cut = isBroken ? null : (one, other);
        _opinions[one]++;
        _opinions[other]++;
        if (isBroken) return;
        foreach (var ((from, to), line) in _lines)
        {
            if (IsOpen(from, to)) continue;
            for (var left = line.Count; left > 0; left--)
            {
                var message = line.Dequeue();
                if (message.IsAsk) _refusals.Enqueue((from, to));
                else line.Enqueue(message);
            }
        }
    }
}
