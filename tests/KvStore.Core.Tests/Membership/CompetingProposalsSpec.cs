using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

/// <summary>Every member proposes a ring, on virtual time. As in the actor, a log handles nothing while it syncs.</summary>
public sealed class CompetingProposalsSpec
{
    private const double TimeoutMs = 10_000;

    [Theory]
    [InlineData(3, 1, 1)]
    [InlineData(3, 1, 1000)]
    [InlineData(3, 1, 1800)]
    [InlineData(3, 1000, 1)]
    [InlineData(3, 500, 1000)]
    [InlineData(7, 100, 1000)]
    public void All_proposals_are_settled_before_their_timeout(int nodes, int syncMs, int roundTripMs)
    {
        var ring = Rings.Of(nodes, 64);
        Seeds.Run(1, 300, fresh: 10_000, seed => Assert.Equal(nodes, new Race(ring, syncMs, roundTripMs, seed).Run()));
    }

    [Fact]
    public void A_rival_that_stops_is_preempted()
    {
        var ring = Rings.Of(3, 64);
        Seeds.Run(1, 300, fresh: 10_000, seed =>
            Assert.Equal(2, new Race(ring, syncMs: 1, roundTripMs: 500, seed) { Stopped = Rings.Node(3) }.Run()));
    }

    private sealed class Race(Ring ring, int syncMs, int roundTripMs, int seed)
    {
        private readonly Random _random = new(seed);
        private readonly PriorityQueue<(NodeId Node, Action<RingLog> Step), (double At, int Order)> _events = new();
        private readonly Dictionary<NodeId, double> _busyUntil = [];
        private readonly Dictionary<NodeId, RingLogEffect> _timers = [];
        private readonly Dictionary<(NodeId, NodeId), double> _arrivals = [];
        private readonly List<RingLogEffect> _effects = [];
        private int _order, _settled;

        /// <summary>A node that stops after it has sent its first prepare.</summary>
        public NodeId Stopped { get; init; }

        /// <summary>Returns the number of proposals that are settled in time.</summary>
        public int Run()
        {
            var next = new Ring(ring.Cluster, ring.Epoch.Next(), ring.Replicas, ring.Members, ring.Owners);
            var logs = new Dictionary<NodeId, RingLog>();
            foreach (var node in ring.Voters())
            {
                logs[node] = new RingLog(node, ring.Cluster, new BallotSource(node, 1), new PaxosOptions());
                logs[node].Recover(ring, RingEpoch.None, AcceptorState<Ring>.Empty);
                At(seed % 2 * _random.NextDouble() * (syncMs + roundTripMs), node, log => log.Propose(next, _effects));
            }
            while (_events.TryDequeue(out var due, out var time))
            {
                var now = Math.Max(time.At, _busyUntil.GetValueOrDefault(due.Node));
                if (now > TimeoutMs || (due.Node == Stopped && logs[due.Node].IsProposing)) continue;
                due.Step(logs[due.Node]);
                _busyUntil[due.Node] = _effects.Aggregate(now, (at, effect) => Perform(due.Node, effect, at));
                _effects.Clear();
            }
            return _settled;
        }

        private void At(double time, NodeId node, Action<RingLog> step) => _events.Enqueue((node, step), (time, _order++));

        /// <summary>Returns the time at which the effect has ended.</summary>
        private double Perform(NodeId node, RingLogEffect effect, double now)
        {
            switch (effect)
            {
                case RingLogEffect.PersistVote or RingLogEffect.PersistRing:
                    return now + syncMs;
                case RingLogEffect.Send send:
                    var delay = send.To == node ? 0 : roundTripMs * (0.45 + 0.1 * _random.NextDouble());
                    var link = (node, send.To);
                    _arrivals[link] = Math.Max(_arrivals.GetValueOrDefault(link), now + delay);
                    At(_arrivals[link], send.To, log => log.OnMessage(node, send.Message, (ulong)_random.NextInt64(), _effects));
                    break;
                case RingLogEffect.StartTimer timer:
                    _timers[node] = timer;
                    At(now + timer.Delay.TotalMilliseconds, node, log =>
                    {
                        if (ReferenceEquals(_timers[node], timer)) log.OnTimer(timer.Number, _effects);
                    });
                    break;
                case RingLogEffect.ProposalSettled:
                    _settled++;
                    break;
            }
            return now;
        }
    }
}
