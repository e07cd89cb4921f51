using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Termination;

namespace KvStore.Core.Tests.Termination;

public sealed class TerminationPolicySpec
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly Dictionary<NodeId, NodeDescription?> _descriptions = [];
    private readonly List<TerminatingPod> _terminating = [];
    private Ring _ring = RingOf(3);
    private int _replicas = 3;
    private int _firstOrdinal;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void A_restart_of_a_healthy_cluster_stops_the_node_after_a_few_seconds(int pods)
    {
        Start(pods);
        Delete(pods - 1, secondsAgo: 4);
        Waits(pods - 1, "Services");
        Delete(pods - 1, secondsAgo: 5);
        Stops(pods - 1, "can spare it");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void A_restart_waits_while_another_node_is_down_or_not_ready_or_behind(int pods)
    {
        Start(pods);
        Delete(1);
        _descriptions[Id(0)] = null;
        Waits(1, "kv-0 is unreachable");
        _descriptions[Id(0)] = new NodeDescription { IsUnready = true };
        Waits(1, "kv-0 is not ready");
        _descriptions[Id(0)] = new NodeDescription { Copies = new CopyReport(0, 0, CopyFaults.DiskFull) };
        Waits(1, "kv-0 has a full disk");
        _descriptions.Clear();
        _descriptions[Id(1)] = new NodeDescription { HintsFor = [Id(0)] };
        Waits(1, "kv-0 is receiving the writes");
        _descriptions[Id(1)] = new NodeDescription { Lag = new CopyLag(0, [Id(0)]) };
        Waits(1, "kv-0 is receiving the writes");
        _descriptions.Clear();
        _descriptions[Id(0)] = new NodeDescription { Lag = new CopyLag(1, []) };
        Waits(1, "kv-0 is comparing its copies");
    }

    [Fact]
    public void Two_nodes_of_one_site_may_be_down_together()
    {
        _ring = RingOf(6, hasRacks: true).WithSites("0", "1", "2");
        _replicas = 6;
        _descriptions[Id(0)] = null;
        _descriptions[Id(1)] = new NodeDescription { HintsFor = [Id(0)] };
        Delete(3);
        Stops(3, "can spare it");
        _terminating.Clear();
        Delete(4);
        Waits(4, "kv-0 is unreachable");
    }

    [Fact]
    public void A_node_that_serves_nothing_does_not_wait()
    {
        Delete(1, secondsAgo: 20);
        Delete(2);
        _descriptions[Id(0)] = null;
        Assert.IsType<TerminationStep.Stop>((PolicyOf(2) with { IsOutOfService = true }).Decide(State()));
    }

    [Fact]
    public void Of_any_pods_that_terminate_together_exactly_one_goes_on()
    {
        Start(5);
        var random = new Random(92);
        for (var round = 0; round < 200; round++)
        {
            _terminating.Clear();
            _replicas = random.Next(3, 6);
            foreach (var pod in Enumerable.Range(0, 5).Where(pod => pod >= _replicas || pod == 0 || random.Next(2) == 0))
                Delete(pod, secondsAgo: random.Next(5, 8));

            var first = Assert.Single(_terminating, pod => Decide(pod.Ordinal) is not TerminationStep.Wait);
            Assert.Equal(_replicas < 5, Decide(first.Ordinal) is TerminationStep.Leave);
        }
    }

    [Fact]
    public void A_terminating_pod_that_is_no_longer_a_member_holds_up_nobody()
    {
        _replicas = 4;
        Delete(3, secondsAgo: 3600);
        Delete(1);
        Stops(1, "can spare it");
    }

    [Fact]
    public void Scaled_away_pods_leave_from_the_highest_ordinal_down()
    {
        Start(5);
        _replicas = 3;
        Delete(3, secondsAgo: 20);
        Delete(4);
        Waits(3, "kv-4 must leave");
        Assert.IsType<TerminationStep.Leave>(Decide(4));

        Assert.Null(RingPlanner.Plan(_ring, [new RingChange.Leave(Id(4))], partitionBytes: null, out var plan));
        _ring = plan!.Next;
        Waits(4, "handing over");
        Waits(3, "ring is changing");

        _ring = RingOf(4);
        Assert.IsType<TerminationStep.Leave>(Decide(3));
    }

    [Fact]
    public void A_departure_is_completed_although_the_StatefulSet_is_scaled_back_up()
    {
        Start(4);
        Delete(3);
        Assert.Null(RingPlanner.Plan(_ring, [new RingChange.Leave(Id(3))], partitionBytes: null, out var plan));
        _ring = plan!.Next;
        Waits(3, "ring is changing");
    }

    [Fact]
    public void A_pod_below_the_first_ordinal_leaves_too()
    {
        Start(4);
        _firstOrdinal = 1;
        _replicas = 3;
        Delete(0);
        Assert.IsType<TerminationStep.Leave>(Decide(0));
    }

    [Fact]
    public void No_node_leaves_or_waits_when_all_pods_stop()
    {
        Start(5);
        _replicas = 0;
        _descriptions[Id(0)] = null;
        Delete(4);
        Stops(4, "all pods");
        Assert.IsType<TerminationStep.Stop>(PolicyOf(4).Decide(StatefulSetState.Deleted));
    }

    [Fact]
    public void A_signal_without_a_deletion_stops_the_node_at_once()
    {
        Start(5);
        _replicas = 3;
        _descriptions[Id(0)] = null;
        Stops(4, "no grace period");
    }

    [Theory]
    [InlineData(5)]
    [InlineData(4)]
    public void A_node_stops_cleanly_before_its_grace_period_ends(int replicas)
    {
        Start(5);
        _replicas = replicas;
        _descriptions[Id(0)] = null;
        _terminating.Add(new TerminatingPod(4, Now - Day, Now.AddSeconds(31)));
        Assert.IsNotType<TerminationStep.Stop>(Decide(4));
        _terminating[0] = _terminating[0] with { KilledAt = Now.AddSeconds(30) };
        Assert.True(Assert.IsType<TerminationStep.Stop>(Decide(4)).IsForced);
    }

    [Fact]
    public void Without_the_API_a_signal_counts_as_a_restart_after_a_wait_that_differs_for_each_pod()
    {
        Start(5);
        var silence = TimeSpan.FromSeconds(390);
        Assert.IsType<TerminationStep.Wait>(PolicyOf(3).DecideWithoutApi(silence - TimeSpan.FromSeconds(1), Day));
        Assert.IsType<TerminationStep.Stop>(PolicyOf(3).DecideWithoutApi(silence, Day));
        Assert.IsType<TerminationStep.Wait>(PolicyOf(4).DecideWithoutApi(silence + TimeSpan.FromSeconds(29), Day));
        _descriptions[Id(3)] = null;
        Assert.IsType<TerminationStep.Wait>(PolicyOf(4).DecideWithoutApi(Day, Day));
    }

    [Fact]
    public void Nodes_whose_tokens_have_expired_keep_waiting_and_then_stop_one_after_the_other()
    {
        _descriptions[Id(0)] = null;
        Delete(1);
        Delete(2);
        var watches = Enumerable.Range(0, 3).Select(WatchAfterRead).ToList();
        int[] pods = [1, 2];

        Assert.Empty(StoppingAt(seconds: 1000));
        Assert.Empty(StoppingAt(seconds: 3000));
        _descriptions.Clear();
        Assert.Empty(StoppingAt(seconds: 3001));
        Assert.Equal(1, Assert.Single(StoppingAt(seconds: 3031)));

        List<int> StoppingAt(int seconds) =>
            [.. pods.Where(pod => Fail(watches[pod], pod, ApiFailure.Unavailable, seconds) is TerminationStep.Stop)];
    }

    [Fact]
    public void A_scaled_away_node_whose_token_has_expired_still_leaves_within_its_grace_period()
    {
        Start(5);
        _replicas = 3;
        Delete(3);
        Delete(4);
        var watch = WatchAfterRead(3);

        Assert.IsType<TerminationStep.Wait>(Fail(watch, 3, ApiFailure.Unavailable, seconds: 1000));
        Assert.IsType<TerminationStep.Wait>(Fail(watch, 3, ApiFailure.Unavailable, seconds: 3000));
        _ring = RingOf(4);
        Assert.IsType<TerminationStep.Leave>(Fail(watch, 3, ApiFailure.Unavailable, seconds: 3001));
        Assert.IsType<TerminationStep.Stop>(Fail(watch, 3, ApiFailure.Unavailable, (int)Day.TotalSeconds - 30));
    }

    [Fact]
    public void An_uninstallation_stops_a_waiting_node_but_a_briefly_refused_token_does_not()
    {
        _descriptions[Id(0)] = null;
        Delete(1);
        var watch = WatchAfterRead(1);

        Assert.IsType<TerminationStep.Wait>(Fail(watch, 1, ApiFailure.TokenRefused, seconds: 1));
        watch.OnRead(PolicyOf(1), State(), TimeSpan.FromSeconds(2));
        Assert.IsType<TerminationStep.Wait>(Fail(watch, 1, ApiFailure.TokenRefused, seconds: 20));
        Assert.IsType<TerminationStep.Stop>(Fail(watch, 1, ApiFailure.TokenRefused, seconds: 30));
        Assert.IsType<TerminationStep.Stop>(Fail(WatchAfterRead(1), 1, ApiFailure.NotFound, seconds: 1));
    }

    [Fact]
    public void The_advice_for_members_without_a_pod_is_to_scale_back()
    {
        Start(5);
        Assert.Null(ScaledAwayMembers.Find(_ring, "kv", State()));
        _replicas = 3;
        NodeId[] down = [Id(0), Id(3), Id(4)];
        var safety = DataSafety.Of(_ring, node => down.Contains(node) ? null : NodeDescription.None);

        var problems = ScaledAwayMembers.Find(_ring, "kv", State())!.Advise(safety).Problems;

        Assert.Equal(safety.Problems[0], problems[0]);
        Assert.All(problems.Skip(1), problem => Assert.Contains("kv --replicas 5", problem.Remedy, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("kv-12", 12)]
    [InlineData("kv-0.kv.shop.svc:4053", 0)]
    [InlineData("kv-3:4053", 3)]
    [InlineData("kv-backup-7", null)]
    [InlineData("kv--1", null)]
    [InlineData("other-1.kv", null)]
    public void The_ordinal_is_read_from_a_name_or_an_address(string address, int? ordinal) =>
        Assert.Equal(ordinal, PodNames.OrdinalOf("kv", address));

    private static NodeId Id(int pod) => new(0, (ulong)pod + 1);

    private static Ring RingOf(int pods, bool hasRacks = false) => RingPlanner.Create(
        new ClusterId(1, 1),
        Enumerable.Range(0, pods).Select(pod => RingMember.Of(Id(pod), $"kv-{pod}.kv:4053", hasRacks ? $"{pod % 3}" : "")), 64);

    private void Start(int pods)
    {
        _ring = RingOf(pods);
        _replicas = pods;
    }

    private void Delete(int pod, int secondsAgo = 10)
    {
        _terminating.RemoveAll(one => one.Ordinal == pod);
        _terminating.Add(new TerminatingPod(pod, Now.AddSeconds(-secondsAgo), Now + Day));
    }

    private StatefulSetState State() => new(_firstOrdinal, _replicas, _terminating, Now);

    private TerminationPolicy PolicyOf(int pod) =>
        new(_ring, Id(pod), "kv", pod, node => _descriptions.GetValueOrDefault(node, NodeDescription.None));

    private TerminationWatch WatchAfterRead(int pod)
    {
        var watch = new TerminationWatch();
        watch.OnRead(PolicyOf(pod), State(), TimeSpan.Zero);
        return watch;
    }

    private TerminationStep Fail(TerminationWatch watch, int pod, ApiFailure failure, int seconds) =>
        watch.OnFailure(PolicyOf(pod), failure, TimeSpan.FromSeconds(seconds));

    private TerminationStep Decide(int pod) => PolicyOf(pod).Decide(State());

    private void Waits(int pod, string why) =>
        Assert.Contains(why, Assert.IsType<TerminationStep.Wait>(Decide(pod)).Why, StringComparison.Ordinal);

    private void Stops(int pod, string why) =>
        Assert.Contains(why, Assert.IsType<TerminationStep.Stop>(Decide(pod)).Why, StringComparison.Ordinal);
}
