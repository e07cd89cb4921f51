using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Health;

/// <summary>A cluster is written as one letter per member, this node first: healthy, slow, lost or never connected.</summary>
public sealed class ReadinessCheckSpec
{
    private static readonly StorageHealth Hung = new(TimeSpan.FromSeconds(1), TimeSpan.Zero, IsFull: false);

    private ReadinessCheck _check = new(Node(0), TimeSpan.FromMilliseconds(250));

    [Theory]
    [InlineData("shh", true)]
    [InlineData("shhsl", true)]
    [InlineData("hhh", false)] // no node is slow if all disks are equally bad
    [InlineData("ssh", false)]
    [InlineData("shl", false)]
    [InlineData("sh", false)]
    [InlineData("s", false)]
    public void A_hung_disk_is_a_fault_only_if_the_healthy_peers_have_a_quorum(string cluster, bool isFault) =>
        Assert.Equal(isFault ? ReadinessFault.DiskHangs : ReadinessFault.None, Check(cluster, Hung));

    [Fact]
    public void A_disk_fault_lasts_only_while_a_read_or_a_write_hangs()
    {
        Assert.Equal(ReadinessFault.DiskHangs, Check("shh", new StorageHealth(TimeSpan.Zero, Hung.Delay, IsFull: false)));
        Assert.Equal(ReadinessFault.None, Check("shh", Hung with { WriteDelay = TimeSpan.FromMilliseconds(999) }));
    }

    [Fact]
    public void A_full_disk_is_no_fault() => Assert.Equal(ReadinessFault.None, Check("shh", Hung with { IsFull = true }));

    [Theory]
    [InlineData("hll", true)]
    [InlineData("hllnn", true)]
    [InlineData("hsl", false)]
    [InlineData("hhlll", false)] // a sloppy quorum
    [InlineData("hnn", false)] // the first node to start
    [InlineData("hln", false)]
    [InlineData("hl", false)] // the peer has no quorum either
    public void A_node_without_a_quorum_is_cut_off_only_if_the_lost_peers_may_have_one(string cluster, bool isFault) =>
        Assert.Equal(isFault ? ReadinessFault.CutOff : ReadinessFault.None, Check(cluster));

    [Theory]
    [InlineData("aabbcc", 2, true)]
    [InlineData("aabbcc", 3, false)]
    [InlineData("aabb", 2, false)]
    public void A_site_is_cut_off_if_it_is_alone_and_two_others_may_serve(string layout, int reached, bool isFault)
    {
        var members = layout.Select((site, i) => RingMember.Of(Node(i), $"n{i}:1") with { Rack = $"{site}" });
        var ring = RingPlanner.Create(new ClusterId(1, 1), members, 64, 3).WithSites("a", "b", "c");
        var near = Enumerable.Range(0, reached).Select(Node).ToHashSet();
        var fault = _check.Check(ring, id => near.Contains(id) ? NodeCondition.Healthy : NodeCondition.Lost, default, default);
        Assert.Equal((isFault, isFault), (fault == ReadinessFault.CutOff, ReadinessCheck.IsIsolated(ring, near.Contains)));
    }

    [Fact]
    public void A_node_that_can_serve_a_bucket_alone_is_not_cut_off() =>
        Assert.Equal(ReadinessFault.None, Check("hll", quorum: Quorum.Create(n: 3, r: 1, w: 2)));

    [Fact]
    public void A_node_is_cut_off_for_at_most_five_minutes_at_a_time()
    {
        for (var minute = 0; minute < 20; minute++)
            Assert.Equal(minute < 5 ? ReadinessFault.CutOff : ReadinessFault.None, Check("hll", minute: minute));
        Assert.Equal(ReadinessFault.None, Check("hhl", minute: 20));
        Assert.Equal(ReadinessFault.CutOff, Check("hll", minute: 21));
        Assert.Equal(ReadinessFault.CutOff, Check("hll", minute: 60));
    }

    [Fact]
    public void A_node_that_waits_for_its_peers_stays_cut_off()
    {
        _check = new ReadinessCheck(Node(0), TimeSpan.FromMilliseconds(250), waitsForPeers: true);
        for (var minute = 0; minute < 20; minute++) Assert.Equal(ReadinessFault.CutOff, Check("hll", minute: minute));
    }

    private static NodeId Node(int index) => new(0, (ulong)index + 1);

    private ReadinessFault Check(string cluster, StorageHealth own = default, int minute = 0, Quorum? quorum = null)
    {
        var conditions = cluster.Index().ToDictionary(member => Node(member.Index), member => member.Item switch
        {
            'h' => NodeCondition.Healthy,
            's' => NodeCondition.Slow,
            'l' => NodeCondition.Lost,
            _ => NodeCondition.NeverConnected,
        });
        var ring = RingPlanner.Create(
            new ClusterId(1, 1), conditions.Keys.Select(node => RingMember.Of(node, $"{node}:1")), 64,
            buckets: new BucketCatalogue([BucketDefinition.Default(3) with { Quorum = quorum ?? Quorum.Default }], []));
        return _check.Check(ring, node => conditions[node], own, TimeSpan.FromMinutes(minute));
    }
}
