using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Membership;

/// <summary>Simulates the first start of a cluster on machines of any speed. The timers keep their pace.</summary>
public sealed class SlowBootstrapSpec
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 100)]
    [InlineData(5, 100)]
    public void The_nodes_form_exactly_one_cluster(int nodes, int slowdown) => Seeds.Run(0, 40, fresh: 1_000, seed =>
        Assert.Equal(1, new FirstStart(Rings.Of(nodes, 64), new Random(seed), slowdown).CountClusters()));

    [Fact]
    public void A_member_of_another_cluster_is_reported_after_a_grace_period_and_until_it_has_joined()
    {
        var watch = new SplitWatch();
        NodeId[] absent = [Rings.Node(1), Rings.Node(2)];
        watch.OnAnswered(absent[0], BootstrapReply.IsMember, TimeSpan.Zero);
        watch.OnAnswered(absent[1], BootstrapReply.Refused, TimeSpan.Zero);

        watch.OnTick(SplitWatch.Grace - Tick, absent);
        Assert.Empty(watch.Outsiders);
        watch.OnTick(SplitWatch.Grace, absent);
        Assert.Equal([absent[0]], watch.Outsiders);
        watch.OnTick(SplitWatch.Grace + Tick, [absent[1]]);
        Assert.Empty(watch.Outsiders);
    }

    /// <summary>At full speed, a start and a connection take up to 500 ms, a message 20 ms, and a join a second.</summary>
    private sealed class FirstStart(Ring ring, Random random, int slowdown)
    {
        private readonly PriorityQueue<Action, TimeSpan> _events = new();
        private readonly Dictionary<NodeId, BootstrapVote> _votes = [];
        private readonly HashSet<(NodeId From, NodeId To)> _links = [];
        private TimeSpan _now;
        private int _clusters;

        public int CountClusters()
        {
            foreach (var member in ring.Members) Within(500, () => Start(member.Id));
            while (_events.TryDequeue(out var next, out _now) && _now < TimeSpan.FromMinutes(5)) next();
            return _clusters;
        }

        private void Within(int milliseconds, Action action) =>
            _events.Enqueue(action, _now + TimeSpan.FromMilliseconds(random.Next(milliseconds * slowdown)));

        private void Start(NodeId node)
        {
            foreach (var peer in _votes.Keys) Within(500, () => _links.UnionWith([(node, peer), (peer, node)]));
            _votes[node] = new BootstrapVote(node, _now, isFirstStart: true);
            OnTick(node);
        }

        private void OnTick(NodeId node)
        {
            Do(node, effects => _votes[node].OnTick(_now, ring, peer => _links.Contains((node, peer)), effects));
            _events.Enqueue(() => OnTick(node), _now + Tick);
        }

        private void Do(NodeId node, Action<List<BootstrapEffect>> step)
        {
            var effects = new List<BootstrapEffect>();
            step(effects);
            foreach (var ask in effects.OfType<BootstrapEffect.RequestVote>().Where(ask => _links.Contains((node, ask.To))))
                Within(20, () => Answer(node, ask));
            if (!effects.Contains(BootstrapEffect.FormCluster.Instance)) return;
            _clusters++;
            foreach (var vote in _votes.Values) Within(1_000, vote.OnMember);
        }

        private void Answer(NodeId asker, BootstrapEffect.RequestVote ask)
        {
            var answer = _votes[ask.To].OnAsked(asker, ask.Round, _now);
            Within(20, () => Do(asker, effects => _votes[asker].OnAnswered(ask.To, ask.Round, answer, _now, ring, effects)));
        }
    }
}
