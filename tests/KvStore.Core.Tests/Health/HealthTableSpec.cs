using KvStore.Core.Health;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Health;

/// <summary>Tests node A's view of itself and of its peers B and C, which reply to probes as each test directs.</summary>
public sealed class HealthTableSpec
{
    private static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(250);
    private static readonly StorageHealth HungWrites = new(TimeSpan.FromSeconds(2), default, IsFull: false);
    private static readonly StorageHealth FullDisk = new(default, default, IsFull: true);

    private readonly HealthTable _table = new(A, SlowAfter);
    private readonly Peer _b = new(B);
    private readonly Peer _c = new(C);
    private readonly List<Peer> _peers;
    private readonly HashSet<NodeId> _everSlow = [];
    private StorageHealth _own;
    private bool _clientsWait;
    private TimeSpan _now = TimeSpan.FromMinutes(1);

    public HealthTableSpec() => _peers = [_b, _c];

    [Fact]
    public void A_peer_lags_only_until_it_is_slow()
    {
        RunWithOverdueRequests();
        _b.IsFrozen = true;
        RunUntil(() => _table.Lag.Delay > SlowAfter / 2);
        RunUntil(() => _table.Slow.ContainsKey(B));
        Assert.Equal(new ReplicaLag(_c.RoundTrip, default, 0), _table.Lag);
    }

    [Fact]
    public void An_idle_cluster_sends_one_probe_to_each_peer_and_then_none()
    {
        Run(seconds: 60);
        Assert.Equal((1, 1, true), (_b.Probes, _c.Probes, _table.IsIdle));
        Assert.Empty(_everSlow);
    }

    [Fact]
    public void Requests_that_are_answered_in_time_cause_no_probes()
    {
        _b.RequestAge = TimeSpan.FromMilliseconds(10);
        Run(seconds: 10);
        Assert.Equal((1, false), (_b.Probes, _table.IsIdle));
    }

    [Fact]
    public void A_long_request_does_not_make_a_node_slow_while_it_answers_probes()
    {
        _b.RequestAge = TimeSpan.FromSeconds(3);
        Run(seconds: 10);
        Assert.InRange(_b.Probes, 100, 400);
        Assert.Empty(_everSlow);
    }

    [Fact]
    public void A_peer_that_stops_replying_is_slow_after_about_the_configured_delay()
    {
        RunWithOverdueRequests();
        _b.IsFrozen = true;
        Assert.InRange(RunUntil(() => _table.Slow.ContainsKey(B)), 0.2, 0.35);
        AssertOnlySlow(B, SlowReason.NoReply);
    }

    [Fact]
    public void A_peer_that_often_replies_late_is_slow_although_no_reply_takes_the_configured_delay()
    {
        RunWithOverdueRequests();
        _b.RoundTrip = TimeSpan.FromMilliseconds(100);
        Run(seconds: 2);
        AssertOnlySlow(B, SlowReason.SlowReplies);
    }

    [Fact]
    public void One_late_reply_does_not_make_a_peer_slow()
    {
        RunWithOverdueRequests();
        _b.IsFrozen = true;
        Run(seconds: 0.15);
        _b.IsFrozen = false;
        Run(seconds: 5);
        Assert.Empty(_everSlow);
    }

    [Theory]
    [InlineData(2000, 0, nameof(SlowReason.SlowWrites))]
    [InlineData(0, 2000, nameof(SlowReason.SlowReads))]
    [InlineData(100, 0, nameof(SlowReason.SlowWrites))]
    public void A_peer_that_reports_slow_storage_is_slow(int writeDelay, int readDelay, string reason)
    {
        RunWithOverdueRequests();
        _b.Storage = new StorageHealth(TimeSpan.FromMilliseconds(writeDelay), TimeSpan.FromMilliseconds(readDelay), false);
        Run(seconds: 0.5);
        AssertOnlySlow(B, Enum.Parse<SlowReason>(reason));
    }

    [Fact]
    public void A_refusal_causes_a_probe_that_finds_the_full_disk()
    {
        Run(seconds: 1);
        _b.Storage = FullDisk;
        _b.HasRefused = true;
        Run(seconds: 0.1);
        AssertOnlySlow(B, SlowReason.DiskFull);
    }

    [Fact]
    public void A_node_finds_itself_slow_when_only_its_own_disk_hangs()
    {
        Run(seconds: 1);
        _own = HungWrites;
        Run(seconds: 0.5);
        AssertOnlySlow(A, SlowReason.SlowWrites);
    }

    [Fact]
    public void No_node_is_slow_when_all_disks_stall_together()
    {
        Run(seconds: 1);
        _b.RequestAge = TimeSpan.FromSeconds(1);
        for (var delay = TimeSpan.Zero; delay < TimeSpan.FromSeconds(5); delay += _table.TickInterval)
        {
            _own = _b.Storage = _c.Storage = new StorageHealth(delay, default, IsFull: false);
            Tick();
        }
        _own = _b.Storage = _c.Storage = default;
        Run(seconds: 5);
        Assert.Empty(_everSlow);
    }

    [Fact]
    public void No_node_is_slow_when_all_peers_reply_late()
    {
        RunWithOverdueRequests();
        _b.RoundTrip = TimeSpan.FromMilliseconds(450);
        _c.RoundTrip = TimeSpan.FromMilliseconds(300);
        Run(seconds: 30);
        Assert.Empty(_everSlow);
    }

    [Fact]
    public void In_an_overload_a_peer_is_not_slow_because_the_other_is_prompt_for_a_moment()
    {
        Overload();
        _c.RoundTrip = TimeSpan.FromMilliseconds(1);
        Run(seconds: 3);
        Assert.Empty(_everSlow);
        Run(seconds: 20);
        AssertOnlySlow(B, SlowReason.SlowReplies);
    }

    [Theory]
    [InlineData(0.3, false)]
    [InlineData(0.45, true)]
    public void An_overload_lengthens_the_pause_that_makes_a_peer_slow(double pause, bool isSlow)
    {
        Overload();
        _b.RoundTrip = _c.RoundTrip = TimeSpan.FromMilliseconds(1);
        Run(seconds: 1);
        _b.IsFrozen = true;
        Run(pause);
        Assert.Equal(isSlow, _everSlow.Contains(B));
    }

    [Theory]
    [InlineData(true, 0.8, false)]
    [InlineData(true, 1.6, true)]
    [InlineData(false, 0.35, true)]
    public void A_longer_pause_is_tolerated_only_if_clients_were_waiting_before_it(bool wereWaiting, double pause, bool isSlow)
    {
        _clientsWait = wereWaiting;
        RunWithOverdueRequests();
        _b.IsFrozen = true;
        _clientsWait = true;
        Run(pause);
        Assert.Equal(isSlow, _everSlow.Contains(B));
    }

    [Fact]
    public void A_peer_that_was_slow_does_not_hide_the_next_one()
    {
        RunWithOverdueRequests();
        _c.RoundTrip = TimeSpan.FromMilliseconds(100);
        Run(seconds: 30);
        _c.RoundTrip = TimeSpan.FromMilliseconds(1);
        RunUntil(() => _table.Slow.IsEmpty);
        _b.RoundTrip = TimeSpan.FromMilliseconds(100);
        Run(seconds: 2);
        AssertOnlySlow(B, SlowReason.SlowReplies);
    }

    [Fact]
    public void A_full_disk_is_reported_even_if_all_disks_are_full()
    {
        _own = _b.Storage = _c.Storage = FullDisk;
        Run(seconds: 1);
        Assert.Equal([SlowReason.DiskFull, SlowReason.DiskFull, SlowReason.DiskFull], _table.Slow.Values);
    }

    [Fact]
    public void A_pause_of_this_node_is_no_evidence_against_a_peer_or_its_own_disk()
    {
        RunWithOverdueRequests();
        _c.RequestAge = null;
        Run(seconds: 1);
        // The first tick after the pause precedes the reply that waited in the mailbox.
        _now += TimeSpan.FromSeconds(2);
        _b.IsFrozen = true;
        _own = HungWrites;
        Tick();
        _b.IsFrozen = false;
        _own = default;
        Run(seconds: 5);
        Assert.Empty(_everSlow);
    }

    [Fact]
    public void A_distant_peer_is_not_slow_until_it_stops_replying()
    {
        _b.RoundTrip = TimeSpan.FromMilliseconds(200);
        RunWithOverdueRequests();
        Run(seconds: 700);
        Assert.Empty(_everSlow);
        _b.IsFrozen = true;
        Run(seconds: 1);
        AssertOnlySlow(B, SlowReason.NoReply);
    }

    [Fact]
    public void The_recovery_period_doubles_with_each_relapse_up_to_a_limit_and_is_reset_by_a_healthy_period()
    {
        RunWithOverdueRequests();
        // The evidence takes another two seconds or so to fade.
        foreach (var period in new[] { 5, 10, 20, 40, 80, 80 }) Assert.InRange(StallAndRecover(), period, period + 3);
        Run(NodeHealth.RelapseWindow.TotalSeconds);
        Assert.InRange(StallAndRecover(), 5, 8);
    }

    [Fact]
    public void A_slow_peer_recovers_without_any_request_and_the_probes_then_stop()
    {
        RunWithOverdueRequests();
        _b.Storage = HungWrites;
        Run(seconds: 1);
        _b.Storage = default;
        _b.RequestAge = null;
        _c.RequestAge = null;
        RunUntil(() => _table.IsIdle);
        var probes = _b.Probes + _c.Probes;
        Run(seconds: 10);
        Assert.Empty(_table.Slow);
        Assert.Equal(probes, _b.Probes + _c.Probes);
    }

    [Fact]
    public void The_recovery_of_a_slow_peer_starts_when_it_is_reachable_again()
    {
        RunWithOverdueRequests();
        _b.IsFrozen = true;
        Run(seconds: 1);
        _b.IsReachable = false;
        var probes = _b.Probes;
        Run(seconds: 60);
        Assert.Equal(probes, _b.Probes);
        _b.IsFrozen = false;
        _b.IsReachable = true;
        Assert.InRange(RunUntil(() => _table.Slow.IsEmpty), 4.9, 5.1);
    }

    [Fact]
    public void A_new_process_starts_healthy_and_without_relapses()
    {
        RunWithOverdueRequests();
        StallAndRecover();
        _b.Storage = HungWrites;
        Run(seconds: 1);
        AssertOnlySlow(B, SlowReason.SlowWrites);
        _b.Storage = default;
        _b.Process = 2;
        Tick();
        Assert.Empty(_table.Slow);
        Assert.InRange(StallAndRecover(), 5, 8);
    }

    [Fact]
    public void A_peer_in_another_site_is_measured_and_its_silence_is_found_without_any_request()
    {
        _b.IsRemote = true;
        _b.RoundTrip = LinkDistance.MaxRoundTrip;
        Run(seconds: 10);
        Assert.Empty(_everSlow);
        Assert.Equal(KeyValuePair.Create(B, new LinkDistance(_b.RoundTrip)), Assert.Single(_table.Distances.Links));

        _b.IsFrozen = true;
        Assert.InRange(RunUntil(() => _table.Slow.ContainsKey(B)), 0.25, 1.1);
        _b.IsRemote = false;
        Tick();
        Assert.True(_table.Distances.IsEmpty);
    }

    [Theory]
    [InlineData(200, false)]
    [InlineData(1500, true)]
    public void A_longer_route_becomes_the_distance_within_the_limit(int roundTrip, bool staysSlow)
    {
        _b.IsRemote = true;
        _b.RoundTrip = TimeSpan.FromMilliseconds(20);
        Run(seconds: 10);
        _b.RoundTrip = TimeSpan.FromMilliseconds(roundTrip);
        Run(seconds: 3);
        Assert.Contains(B, _everSlow);

        Run((2 * DistanceMeter.Period.TotalSeconds) + 10);
        Assert.Equal(staysSlow, _table.Slow.ContainsKey(B));
    }

    [Fact]
    public void A_former_member_is_forgotten()
    {
        _b.Storage = FullDisk;
        Run(seconds: 1);
        AssertOnlySlow(B, SlowReason.DiskFull);
        _peers.Remove(_b);
        Tick();
        Assert.Empty(_table.Slow);
    }

    private void AssertOnlySlow(NodeId node, SlowReason reason) =>
        Assert.Equal(KeyValuePair.Create(node, reason), Assert.Single(_table.Slow));

    /// <summary>Makes B's disk hang for a second, and returns the seconds until B is healthy again.</summary>
    private double StallAndRecover()
    {
        _b.Storage = HungWrites;
        Run(seconds: 1);
        _b.Storage = default;
        return RunUntil(() => _table.Slow.IsEmpty);
    }

    private void RunWithOverdueRequests()
    {
        _b.RequestAge = _c.RequestAge = TimeSpan.FromSeconds(1);
        Run(seconds: 2);
    }

    /// <summary>Makes both peers late for about half of the time.</summary>
    private void Overload()
    {
        RunWithOverdueRequests();
        _b.RoundTrip = _c.RoundTrip = TimeSpan.FromMilliseconds(100);
        Run(seconds: 30);
    }

    private void Run(double seconds)
    {
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end;) Tick();
    }

    private double RunUntil(Func<bool> isDone)
    {
        var start = _now;
        while (!isDone())
        {
            Assert.True(_now - start < TimeSpan.FromMinutes(5), "the condition never holds");
            Tick();
        }
        return (_now - start).TotalSeconds;
    }

    private void Tick()
    {
        _now += _table.TickInterval;
        foreach (var peer in _peers)
        {
            while (!peer.IsFrozen && peer.Unanswered.TryPeek(out var sentAt) && sentAt + peer.RoundTrip <= _now)
                _table.OnProbeReply(peer.Node, peer.Unanswered.Dequeue(), peer.Storage, sentAt + peer.RoundTrip);
        }
        List<NodeId> probes = [];
        if (_clientsWait) _table.OnOverload(_now);
        _table.OnTick(_own, [.. _peers.Select(peer => peer.ActivityAt(_now))], _now, probes);
        foreach (var peer in _peers.Where(peer => probes.Contains(peer.Node)))
        {
            peer.Probes++;
            peer.Unanswered.Enqueue(_now);
        }
        _everSlow.UnionWith(_table.Slow.Keys);
    }

    private sealed class Peer(NodeId node)
    {
        public NodeId Node => node;

        public ulong Process { get; set; } = 1;

        public bool IsReachable { get; set; } = true;

        public bool IsRemote { get; set; }

        public bool IsFrozen { get; set; }

        public bool HasRefused { get; set; }

        public TimeSpan RoundTrip { get; set; } = TimeSpan.FromMilliseconds(1);

        /// <summary>The age of the oldest unanswered request at every tick; null if there is none.</summary>
        public TimeSpan? RequestAge { get; set; }

        public StorageHealth Storage { get; set; }

        public int Probes { get; set; }

        public Queue<TimeSpan> Unanswered { get; } = new();

        public PeerActivity ActivityAt(TimeSpan now) =>
            new(node, Process, IsReachable, now - RequestAge, HasRefused) { IsRemote = IsRemote };
    }
}
