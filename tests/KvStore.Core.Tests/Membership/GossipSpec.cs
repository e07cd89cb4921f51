using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Membership;

namespace KvStore.Core.Tests.Membership;

public sealed class GossipSpec
{
    private static readonly GossipOptions Options = new();

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    public void Every_node_knows_all_others_after_a_few_rounds(int nodes)
    {
        var world = new GossipWorld(nodes, seed: 1, loss: 0.01);
        world.RunUntil(TimeSpan.FromSeconds(6));
        Assert.All(world.Tables.Values, table => Assert.Equal(nodes, table.Heartbeats.Count()));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    public void A_dead_node_is_suspected_by_all_and_no_other_node_is(int nodes)
    {
        var world = new GossipWorld(nodes, seed: 2, loss: 0.01);
        world.RunUntil(TimeSpan.FromSeconds(30));
        Assert.Equal(0, world.FalseSuspicions());
        var victim = world.Nodes.First();
        world.Kill(victim);
        world.RunUntil(TimeSpan.FromSeconds(45));
        Assert.Equal(nodes - 1, world.Suspecting(victim));
        Assert.Equal(0, world.FalseSuspicions());
    }

    [Fact]
    public void A_restarted_node_is_heard_under_its_new_start_and_its_old_heartbeats_are_not()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        Hear(table, Beat(start: 1, count: 900), effects);
        Hear(table, Beat(start: 2, count: 1), effects);
        Hear(table, Beat(start: 1, count: 901), effects);
        Assert.Equal([1u, 2u], effects.OfType<GossipEffect.PeerStarted>().Select(started => started.Start));
        Assert.Equal(2u, table.Heartbeats.Single(heard => heard.Node == new NodeId(0, 2)).Start);
    }

    [Fact]
    public void A_broken_connection_makes_a_peer_unreachable_until_it_answers()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        var peer = new NodeId(0, 2);
        Hear(table, Beat(start: 1, count: 1), effects);
        table.OnConnectionLost(peer, TimeSpan.FromMilliseconds(10), effects);
        Assert.False(table.Reachability.IsReachable(peer));

        var answer = new GossipMessage.Exchange(table.Cluster, [], []);
        table.OnMessage(peer, answer, TimeSpan.FromMilliseconds(20), effects);
        Assert.True(table.Reachability.IsReachable(peer));
    }

    /// <summary>
    /// Otherwise a node that reconnects to a peer after a minute of silence would still consider it unreachable for a while.
    /// </summary>
    [Fact]
    public void A_reconnected_peer_is_reachable_at_once_however_long_it_was_down()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        var peer = new NodeId(0, 2);
        var now = TimeSpan.FromMinutes(1);
        Hear(table, Beat(start: 1, count: 1), effects);
        table.OnConnectionLost(peer, now, effects);
        table.OnTick(now, random: 1, effects);
        Assert.False(table.Reachability.IsReachable(peer));

        table.OnConnected(peer, now, effects);
        Assert.True(table.Reachability.IsReachable(peer));
    }

    [Fact]
    public void A_peer_that_names_a_node_twice_in_its_offer_is_answered_all_the_same()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        var digest = new HeartbeatDigest(new NodeId(0, 2), 1, 1);
        table.OnMessage(new NodeId(0, 2), new GossipMessage.Offer(table.Cluster, [digest, digest]), TimeSpan.Zero, effects);
        Assert.IsType<GossipMessage.Exchange>(Assert.IsType<GossipEffect.Send>(Assert.Single(effects)).Message);
    }

    [Fact]
    public void Gossip_about_this_node_and_about_non_members_is_ignored()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        Hear(table, new Heartbeat(new NodeId(0, 1), 99, 99, "elsewhere", RingEpoch.None, 0, []), effects);
        Hear(table, new Heartbeat(new NodeId(0, 77), 1, 1, "stranger", RingEpoch.None, 0, []), effects);
        Assert.Equal(1u, Assert.Single(table.Heartbeats).Start);
    }

    [Fact]
    public void A_newer_ring_seen_in_a_heartbeat_is_reported()
    {
        var effects = new List<GossipEffect>();
        Hear(Table(), Beat(1, 1) with { Epoch = new RingEpoch(1, 9) }, effects);
        Assert.Equal(new RingEpoch(1, 9), Assert.Single(effects.OfType<GossipEffect.NewerRingSeen>()).Epoch);
    }

    [Fact]
    public void The_state_that_a_node_advertises_is_reported_once_per_change()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        var peer = new NodeId(0, 2);
        var description = new NodeDescription { Level = 3, Redis = "b:6380" };
        Hear(table, Beat(start: 1, count: 1) with { Description = description }, effects);
        Hear(table, Beat(start: 1, count: 2) with { Description = description }, effects);
        Hear(table, Beat(start: 2, count: 1), effects);
        table.OnDescribed(description with { Http = "a:8080" }, effects);
        var told = effects.OfType<GossipEffect.DescriptionsChanged>().Select(changed => changed.Descriptions).ToList();
        Assert.Equal([description, NodeDescription.None, NodeDescription.None], told.Select(descriptions => descriptions[peer]));
        Assert.Equal("a:8080", told[^1][new NodeId(0, 1)].Http);
    }

    [Fact]
    public void Suspicion_grows_with_silence_and_forgives_a_pause()
    {
        var detector = new PhiDetector(Options);
        for (var second = 0; second <= 20; second++)
            detector.OnBeat(TimeSpan.FromSeconds(second));
        Assert.True(detector.Phi(TimeSpan.FromSeconds(22.5)) < 1);
        Assert.InRange(detector.Phi(TimeSpan.FromSeconds(24.5)), 8, double.MaxValue);
        Assert.True(detector.Phi(TimeSpan.FromSeconds(60)) > detector.Phi(TimeSpan.FromSeconds(30)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_local_pause_neither_causes_nor_clears_a_suspicion(bool hasHeardPeer)
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        var peer = new NodeId(0, 2);
        void TickAt(int second) => table.OnTick(TimeSpan.FromSeconds(second), random: 1, effects);

        if (hasHeardPeer) Hear(table, Beat(start: 1, count: 1), effects);
        TickAt(1);
        Assert.True(table.Reachability.IsReachable(peer));
        TickAt(60);
        Assert.True(table.Reachability.IsReachable(peer));

        // The peer stays silent while this node is running.
        for (var second = 61; second <= 66; second++) TickAt(second);
        Assert.False(table.Reachability.IsReachable(peer));
        TickAt(120);
        Assert.False(table.Reachability.IsReachable(peer));
    }

    [Fact]
    public void The_backoff_after_a_lost_connection_doubles_up_to_30_seconds_and_a_reply_resets_it()
    {
        var backoff = new ConnectionBackoff();
        var now = TimeSpan.Zero;
        foreach (var seconds in (int[])[1, 2, 4, 8, 16, 30, 30])
        {
            Assert.False(backoff.IsActive(now));
            backoff.OnConnectionLost(now);
            now += TimeSpan.FromSeconds(seconds);
            backoff.OnConnectionLost(now - TimeSpan.FromTicks(1));
            Assert.True(backoff.IsActive(now - TimeSpan.FromTicks(1)));
        }

        backoff.OnConnectionLost(now);
        backoff.OnReply();
        Assert.False(backoff.IsActive(now));
        backoff.OnConnectionLost(now);
        Assert.False(backoff.IsActive(now + TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void A_lost_connection_makes_a_peer_unreachable_despite_its_heartbeats_until_the_backoff_ends()
    {
        var table = Table();
        var effects = new List<GossipEffect>();
        table.OnConnectionLost(new NodeId(0, 2), TimeSpan.Zero, effects);
        Hear(table, Beat(1, 1), effects);
        Assert.False(table.Reachability.IsReachable(new NodeId(0, 2)));
        table.OnTick(TimeSpan.FromSeconds(1), random: 1, effects);
        Assert.True(table.Reachability.IsReachable(new NodeId(0, 2)));
    }

    [Fact]
    public void An_older_start_or_a_second_process_of_one_start_is_rejected()
    {
        var starts = new PeerStarts();
        Assert.Equal(PeerAdmission.Admitted, Admit(start: 5, process: 1));
        Assert.Equal(PeerAdmission.Admitted, Admit(start: 5, process: 1));
        Assert.Equal(PeerAdmission.EarlierStart, Admit(start: 5, process: 2));
        Assert.Equal(PeerAdmission.EarlierStart, Admit(start: 4, process: 3));
        Assert.Equal(PeerAdmission.Admitted, Admit(start: 6, process: 2));
        Assert.Equal(PeerAdmission.EarlierStart, Admit(start: 5, process: 1));

        PeerAdmission Admit(uint start, ulong process) => starts.Admit(new NodeId(0, 1), dataSet: 9, start, process);
    }

    [Fact]
    public void A_node_with_other_data_is_rejected_however_often_it_has_started()
    {
        var starts = new PeerStarts();
        Assert.Equal(PeerAdmission.Admitted, starts.Admit(new NodeId(0, 1), dataSet: 9, start: 1, process: 1));
        for (var start = 1u; start <= 5; start++)
            Assert.Equal(PeerAdmission.OtherData, starts.Admit(new NodeId(0, 1), dataSet: 10, start, process: 1 + start));
        Assert.Equal(PeerAdmission.Admitted, starts.Admit(new NodeId(0, 1), dataSet: 9, start: 2, process: 8));
    }

    private static Heartbeat Beat(uint start, ulong count) => new(new NodeId(0, 2), start, count, "b:1", RingEpoch.None, 0, []);

    private static GossipTable Table()
    {
        var table = new GossipTable(new Heartbeat(new NodeId(0, 1), 1, 0, "a:1", RingEpoch.None, 0, []), Options);
        var members = new[] { new NodeId(0, 1), new NodeId(0, 2) }.Select(id => Core.Placement.RingMember.Of(id, "x"));
        table.OnRing(Core.Placement.RingPlanner.Create(new ClusterId(1, 1), members, 64), TimeSpan.Zero);
        return table;
    }

    private static void Hear(GossipTable table, Heartbeat beat, List<GossipEffect> effects) =>
        table.OnMessage(beat.Node, new GossipMessage.Rest(new ClusterId(1, 1), [beat]), TimeSpan.Zero, effects);
}
