using KvStore.Client.Routing;
using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

/// <summary>Runs the client's detection of slow nodes against three modeled nodes, in steps of one millisecond.</summary>
public sealed class SlowNodesSpec
{
    private static readonly NodeId One = Rings.Node(1);
    private static readonly NodeId[] Members = [One, Rings.Node(2), Rings.Node(3)];

    private readonly SlowNodes _slow = new();
    private readonly List<(NodeId Node, int SentAt, bool IsProbe)> _inFlight = [];
    private readonly List<NodeId> _reported = [];
    private Func<NodeId, bool> _isRunning = static _ => true;
    private StorageHealth _storageOfOne;
    private bool _hasPings = true;
    private int _roundTrip = 1;
    private int _probes;
    private int _now = 1_000_000;

    public SlowNodesSpec() => _slow.Follow(Members);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_frozen_node_is_reported_once_within_a_third_of_a_second(bool hasPings)
    {
        _hasPings = hasPings;
        Run(1000);
        _isRunning = node => node != One;

        Run(200);
        Assert.Empty(_reported);
        Run(130);
        Assert.Equal([One], _reported);
        Run(10_000);
        Assert.Equal([One], _reported);
    }

    [Fact]
    public void A_node_returns_through_probes_alone_and_later_after_a_relapse()
    {
        Freeze();
        Run(4500, hasRequests: false);
        Assert.True(_slow.Contains(One));
        Run(4000, hasRequests: false);
        Assert.False(_slow.Contains(One));

        Freeze();
        Run(8500, hasRequests: false);
        Assert.True(_slow.Contains(One));
        Run(5000, hasRequests: false);
        Assert.False(_slow.Contains(One));

        void Freeze()
        {
            _isRunning = node => node != One;
            Run(1000);
            _isRunning = static _ => true;
        }
    }

    [Fact]
    public void A_node_that_keeps_stalling_briefly_stays_slow()
    {
        Run(1000);
        _isRunning = node => node != One || _now % 200 >= 150;

        Run(30_000);

        Assert.Equal([One], _reported);
        Assert.True(_slow.Contains(One));
    }

    [Fact]
    public void A_node_that_reports_a_hanging_disk_is_slow()
    {
        _storageOfOne = new StorageHealth(TimeSpan.FromSeconds(1), TimeSpan.Zero, IsFull: false);

        Run(100);

        Assert.Equal([One], _reported);
    }

    [Fact]
    public void No_node_is_slow_when_all_are_silent()
    {
        Run(1000);
        _isRunning = static _ => false;

        Run(3000);

        Assert.Empty(_reported);
    }

    [Fact]
    public void A_pause_of_the_client_is_no_evidence()
    {
        Run(1000);
        _isRunning = node => node != One;
        Run(100);

        _now += 3000;
        _reported.AddRange(_slow.OnTick(TimeSpan.FromMilliseconds(_now), []));
        _isRunning = static _ => true;
        Run(1000);

        Assert.Empty(_reported);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    public void Healthy_nodes_are_not_probed_once_their_round_trip_is_known(int roundTrip)
    {
        _roundTrip = roundTrip;
        Run(5000);
        _probes = 0;

        Run(5000);
        Run(1000, hasRequests: false);

        Assert.Equal((0, 0, true), (_probes, _reported.Count, _slow.IsIdle));
    }

    [Fact]
    public void A_request_that_is_never_answered_does_not_keep_the_client_probing()
    {
        Run(1000);
        _slow.OnRequest(One, TimeSpan.FromMilliseconds(_now));

        Run(2000, hasRequests: false);

        Assert.True(_slow.IsIdle);
        Assert.Empty(_reported);
    }

    private void Run(int milliseconds, bool hasRequests = true)
    {
        for (var end = _now + milliseconds; _now < end; _now++)
        {
            var now = TimeSpan.FromMilliseconds(_now);
            _inFlight.RemoveAll(message => TryAnswer(message.Node, message.SentAt, message.IsProbe));
            foreach (var node in Members.Where(node => hasRequests && _now % 10 == 0 && !_slow.Contains(node)))
            {
                _slow.OnRequest(node, now);
                _inFlight.Add((node, _now, IsProbe: false));
            }
            if (_now % 25 != 0) continue;
            var probes = new List<NodeId>();
            _reported.AddRange(_slow.OnTick(now, probes));
            _inFlight.AddRange(probes.Select(node => (node, _now, IsProbe: true)));
            _probes += probes.Count;
        }
    }

    private bool TryAnswer(NodeId node, int sentAt, bool isProbe)
    {
        if (_now < sentAt + _roundTrip || !_isRunning(node)) return false;
        var now = TimeSpan.FromMilliseconds(_now);
        if (!isProbe) _slow.OnReply(node, now);
        else if (_hasPings) _slow.OnPong(node, TimeSpan.FromMilliseconds(sentAt), node == One ? _storageOfOne : default, now);
        else _slow.OnRing(node, now);
        return true;
    }
}
