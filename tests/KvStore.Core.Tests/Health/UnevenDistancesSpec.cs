using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Health;

/// <summary>Tests the comparison of peers at different distances. A round trip of 0 ms stands for the node's own site.</summary>
public sealed class UnevenDistancesSpec
{
    private const int Seeds = 20;

    public static TheoryData<int[]> Layouts =>
        [[0, 20, 20, 80, 80], [0, 80, 80, 80, 80], [0, 20, 80], [20, 80], [0, 0, 2, 2, 2, 2, 2, 2], [0, 150, 150, 300, 300]];

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Layouts))]
    public void The_nearest_peer_is_not_slow_when_all_peers_pause_alike(int[] roundTrips)
    {
        var shares = Enumerable.Range(0, Seeds).Select(seed =>
        {
            var view = new View(roundTrips, seed);
            view.Peers.ForEach(peer => peer.LongestPause = Ms(160));
            return view.Run(Ms(60_000)).Average(isSlow => isSlow ? 1 : 0);
        });
        Assert.InRange(shares.Average(), 0, 0.02);
    }

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Layouts))]
    public void The_nearest_peer_is_slow_when_only_it_pauses(int[] roundTrips) => Assert.All(Enumerable.Range(0, Seeds), seed =>
    {
        var view = new View(roundTrips, seed);
        view.Peers[0].LongestPause = Ms(250);
        Assert.Contains(true, view.Run(Ms(60_000)));
    });

    [Fact]
    public void Distant_peers_that_reply_promptly_do_not_excuse_short_pauses_in_this_site()
    {
        var view = new View([0, 400, 400, 400, 400], seed: 0);
        view.Peers[0].LongestPause = Ms(160);
        Assert.Contains(true, view.Run(Ms(3000)));
    }

    [Fact]
    public void Distant_sites_do_not_delay_the_verdict_on_a_frozen_peer_in_this_site()
    {
        var view = new View([0, 400, 400, 400, 400], seed: 0);
        view.Peers[0].LongestPause = TimeSpan.FromDays(1);
        Assert.Contains(true, view.Run(Ms(350)));
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    /// <summary>A node with overdue requests to all peers, whose distances it has measured.</summary>
    private sealed class View
    {
        private readonly HealthTable _table = new(new NodeId(0, 100), slowAfter: Ms(250));
        private readonly PriorityQueue<(NodeId From, TimeSpan SentAt), TimeSpan> _replies = new();
        private TimeSpan _now;

        public View(int[] roundTrips, int seed)
        {
            var random = new Random(seed);
            Peers = [.. roundTrips.Select((roundTrip, i) => new Peer(new NodeId(1, (ulong)i), Ms(roundTrip), random))];
            Assert.DoesNotContain(true, Run(Ms(5000)));
        }

        public List<Peer> Peers { get; }

        /// <summary>Returns, for each tick, whether the first peer is slow.</summary>
        public List<bool> Run(TimeSpan duration)
        {
            List<bool> verdicts = [];
            for (var end = _now + duration; _now < end; verdicts.Add(_table.Slow.ContainsKey(Peers[0].Node))) Tick();
            return verdicts;
        }

        private void Tick()
        {
            _now += _table.TickInterval;
            for (; _replies.TryPeek(out var reply, out var at) && at <= _now; _replies.Dequeue())
                _table.OnProbeReply(reply.From, reply.SentAt, default, at);
            List<NodeId> probes = [];
            _table.OnTick(default, Peers.ConvertAll(peer => peer.Activity), _now, probes);
            foreach (var peer in Peers.Where(peer => probes.Contains(peer.Node)))
                _replies.Enqueue((peer.Node, _now), peer.ReplyTime(_now));
        }
    }

    private sealed class Peer(NodeId node, TimeSpan roundTrip, Random random)
    {
        private TimeSpan _pausesAt, _resumesAt;

        public NodeId Node => node;

        /// <summary>The peer alternately runs for up to 50 ms, and pauses for up to this long.</summary>
        public TimeSpan LongestPause { get; set; }

        public PeerActivity Activity =>
            new(node, Process: 1, IsReachable: true, TimeSpan.Zero, HasRefused: false) { IsRemote = roundTrip > TimeSpan.Zero };

        public TimeSpan ReplyTime(TimeSpan sentAt)
        {
            var arrival = sentAt + (roundTrip / 2);
            while (_resumesAt < arrival)
            {
                _pausesAt = _resumesAt + (Ms(50) * random.NextDouble());
                _resumesAt = _pausesAt + (LongestPause * random.NextDouble());
            }
            return (arrival < _pausesAt ? arrival : _resumesAt) + (roundTrip / 2);
        }
    }
}
