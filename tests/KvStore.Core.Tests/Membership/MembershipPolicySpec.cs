using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Membership;

public sealed class MembershipPolicySpec
{
    private readonly Dictionary<NodeId, TimeSpan?> _down = [];
    private readonly List<Applicant> _applicants = [];
    private readonly HashSet<NodeId> _returned = [];
    private NodeDescription _others = new() { Disk = new DiskUse(DataBytes: 10, FreeBytes: 90) };
    private Ring _ring = RingOf(4);

    [Fact]
    public void A_member_is_removed_when_it_is_overdue()
    {
        _down[Id(4)] = null;
        Waits("no majority");
        Down(4, minutes: 29);
        Assert.Equal(TimeSpan.FromMinutes(1), Waits("keeps its place").Remaining);
        Down(4, minutes: 30);
        Assert.Equal(new RingChange.Remove(Id(4)), Commit());
    }

    [Fact]
    public void Three_nodes_wait_for_a_replacement_at_any_address()
    {
        _ring = RingOf(3);
        Down(3, minutes: 30);
        Waits("fewer than 3 nodes");
        Apply(9);
        Assert.IsType<RingChange.Replace>(Commit());
    }

    [Fact]
    public void The_last_node_of_a_rack_waits_for_a_replacement_in_its_rack()
    {
        _ring = RingOf(4, member => member with { Rack = member.Id <= Id(2) ? "a" : member.Id == Id(3) ? "b" : "c" });
        Down(4, minutes: 30);
        Waits("fewer racks");
        Apply(8, rack: "a");
        Waits("fewer racks");
        Apply(9, rack: "c");
        Assert.Equal(Id(9), Assert.IsType<RingChange.Replace>(Commit()).Member.Id);
    }

    [Fact]
    public void A_site_is_never_given_up_even_if_enough_others_remain()
    {
        _ring = RingOf(4, member => member with { Rack = member.Address[..2] }).WithSites("n1", "n2", "n3", "n4");
        Down(4, minutes: 30);
        Waits("site 'n4' would have no node");
        Apply(9, rack: "n4");
        Assert.IsType<RingChange.Replace>(Commit());
    }

    [Fact]
    public void A_node_of_another_site_is_no_successor()
    {
        _ring = RingOf(4, member => member with { Rack = member.Id <= Id(2) ? "a" : "b" }).WithSites("a", "b");
        Down(4, minutes: 30);
        Apply(9, rack: "a");
        Assert.IsType<RingChange.Remove>(Commit());
    }

    [Theory]
    [InlineData("kv-3.kv:1", 1)]
    [InlineData("127.0.0.1:1", 1)]
    [InlineData("10.0.0.3:1", 30)]
    [InlineData("[fd00::a]:1", 30)]
    public void An_empty_node_replaces_its_former_self_early_only_under_a_stable_name(string address, int minutes)
    {
        _ring = RingOf(4, member => member.Id == Id(3) ? member with { Address = address } : member);
        Apply(9, address);
        Waits("at its address");
        Down(3, minutes - 0.1);
        Waits("unless that node returns");
        Down(3, minutes);
        Assert.Equal(Id(3), Assert.IsType<RingChange.Replace>(Commit()).Lost);
    }

    [Theory]
    [InlineData(5, 30, "more than a third")]
    [InlineData(6, 30, "among themselves")]
    [InlineData(6, 1, "among themselves")]
    [InlineData(6, 30, "may be lost", 3)]
    [InlineData(6, 1, "unreachable too", 3)]
    public void Nothing_is_removed_while_a_second_copy_is_missing(int nodes, int minutes, string why, int w = 2)
    {
        _ring = RingOf(nodes).Next(buckets: BucketCatalogue.New(Quorum.Create(3, 2, w)));
        var primaries = _ring.PreferenceList(new PartitionId(0), 3).Primaries;
        _down[primaries[0]] = TimeSpan.FromMinutes(30);
        _down[primaries[1]] = TimeSpan.FromMinutes(minutes);
        Waits(why);
    }

    [Theory]
    [InlineData(30, false)]
    [InlineData(30, true)]
    [InlineData(1, true)]
    public void Nodes_that_could_have_acknowledged_a_write_together_are_neither_removed_nor_replaced(int minutes, bool applies)
    {
        _ring = RingOf(6, member => member with { Rack = member.Id == Id(6) ? "n1" : member.Address[..2] });
        Down(1, minutes: 30);
        Down(6, minutes);
        if (applies) Apply(9, "n1:1", rack: "n1");
        Waits("among themselves");
    }

    [Fact]
    public void A_removal_waits_for_the_hints_of_the_remaining_members_only()
    {
        Down(4, minutes: 30);
        _returned.Add(Id(2));
        Waits("has just returned");
        _returned.Clear();
        _others = _others with { HintsFor = [Id(3), Id(4)] };
        Waits("has hints to deliver");
        _others = _others with { HintsFor = [Id(4)] };
        Commit();
    }

    [Fact]
    public void A_removal_does_not_fill_the_disks()
    {
        Down(4, minutes: 30);
        _others = _others with { Disk = null };
        Waits("free space");
        _others = _others with { Disk = new DiskUse(65, 35) };
        Waits("80% full");
        _others = _others with { Disk = new DiskUse(50, 50) };
        Commit();
    }

    [Theory]
    [InlineData("n3:1")]
    [InlineData("n9:1")]
    public void A_replacement_waits_until_its_disk_can_hold_the_partitions(string address)
    {
        _ring = RingOf(3);
        _others = _others with { Disk = new DiskUse(DataBytes: 600L << 20, FreeBytes: 400L << 20) };
        Down(3, minutes: 30);
        Apply(9, address, freeBytes: 400L << 20);
        Waits("need about 670 MiB");
        _applicants.Clear();
        Apply(9, address, freeBytes: 1000L << 20);
        Assert.IsType<RingChange.Replace>(Commit());
    }

    [Fact]
    public void A_joiner_whose_disk_is_too_small_does_not_hold_up_the_others()
    {
        Apply(8, freeBytes: 1);
        Waits("Free space there");
        Apply(9);
        Assert.Equal(Id(9), Commit().Node);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public void Nothing_is_replaced_while_another_copy_is_incomplete_or_abstains(int keys, int logs)
    {
        _ring = RingOf(3);
        _others = _others with { Copies = new CopyReport(keys, logs, CopyFaults.Incomplete) };
        Down(3, minutes: 30);
        Apply(9, "n3:1");
        Waits("not intact");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void A_node_that_may_have_the_only_copy_of_a_write_is_not_removed(int n)
    {
        _ring = _ring.Next(buckets: BucketCatalogue.New(Quorum.Create(n, r: n, w: 1)));
        Down(4, minutes: 30);
        Waits("W = 1");
    }

    [Fact]
    public void Joiners_wait_for_missing_members_and_remain_a_minority()
    {
        for (var node = 5; node <= 9; node++) Apply(node);
        Down(4, minutes: 1);
        Waits("it joins when");
        _down.Clear();
        Assert.Equal(3, Decide().Plan!.Changes.Length);
    }

    [Fact]
    public void A_dead_joiner_is_removed_after_two_minutes_which_reverses_its_join()
    {
        var before = _ring = RingOf(3);
        Apply(9);
        Commit();
        Down(9, minutes: 1.9);
        Waits("keeps its place");
        Down(9, minutes: 2);
        Commit();
        Finish();
        Assert.True(!_ring.IsChanging && _ring.Owners.SequenceEqual(before.Owners));
    }

    [Fact]
    public void A_dead_replacement_is_replaced_without_a_ring_of_two()
    {
        _ring = RingOf(3);
        Down(3, minutes: 1);
        Apply(8, "n3:1");
        Commit();
        Down(8, minutes: 2);
        Waits("fewer than 3 nodes");
        Apply(9, "n3:1");
        Commit();
        Finish();
        Assert.Equal((3, RingMemberStatus.Joining), (_ring.InForce(Quorum.Default).N, _ring.Member(Id(9))!.Status));
        Finish();
        Assert.Equal([Id(1), Id(2), Id(9)], _ring.Owners.Distinct().Order());
        Assert.True(_ring is { IsChanging: false, IsAutomatic: true });
    }

    [Fact]
    public void Manual_membership_removes_nobody_and_replaces_a_named_node_at_once()
    {
        _ring = _ring.Next(membership: MembershipMode.Manual);
        Down(4, minutes: 600);
        Assert.True(Decide() is { Plan: null, Waits: [] });
        Down(4, minutes: 0);
        Apply(9, replaces: "n4:1");
        Assert.IsType<RingChange.Replace>(Commit());
    }

    private static NodeId Id(int number) => new((ulong)number, 0);

    private static Ring RingOf(int nodes, Func<RingMember, RingMember>? change = null) => RingPlanner.Create(
            new ClusterId(1, 1),
            Enumerable.Range(1, nodes).Select(node => RingMember.Of(Id(node), $"n{node}:1")).Select(change ?? (same => same)), 64)
        .Next(membership: MembershipMode.Automatic);

    private void Down(int node, double minutes) => _down[Id(node)] = TimeSpan.FromMinutes(minutes);

    private void Apply(int node, string? address = null, string rack = "", string replaces = "", long freeBytes = 100)
    {
        var join = new RingChange.Join(RingMember.Of(Id(node), address ?? $"n{node}:1", rack));
        _applicants.Add(new Applicant(join, replaces, Waited: TimeSpan.FromSeconds(2)) { Disk = new DiskUse(0, freeBytes) });
    }

    private MembershipDecision Decide() => MembershipPolicy.Decide(new MembershipFacts(
        _ring, node => _down.ContainsKey(node) ? null : _others, node => _down.GetValueOrDefault(node), _applicants,
        MembershipPolicy.DefaultRemoveAfter) { HasJustReturned = _returned.Contains });

    private MembershipWait Waits(string why)
    {
        var (plan, waits) = Decide();
        Assert.Null(plan);
        Assert.Equal(
            _down.Keys.Where(node => !_ring.IsLost(node)).Concat(_applicants.Select(one => one.Id)).Order(),
            waits.Select(wait => wait.Node).Order());
        Assert.Contains(why, string.Join(' ', waits), StringComparison.Ordinal);
        return waits[0];
    }

    private RingChange Commit()
    {
        var (plan, waits) = Decide();
        Assert.True(plan is not null, string.Join(' ', waits));
        _ring = plan.Next;
        _applicants.Clear();
        return Assert.Single(plan.Changes);
    }

    private void Finish() => _ring = RingSteps.Settle(_ring.With(
        _ring.Epoch, _ring.Members, _ring.Owners, _ring.NextOwners,
        [.. _ring.Phases.Select(phase => phase == MovePhase.None ? phase : MovePhase.Done)]));
}
