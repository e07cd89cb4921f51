using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Leaders;

public sealed class TermlessBatchSchedulerSpec
{
    private static readonly BucketDefinition Bucket = new(
        BucketName.Default, new RingEpoch(1, 1), BucketPolicy.Siblings, Quorum.Default, null);

    public static TheoryData<string> Cuts => ["none", "A-B", "A-C", "B-C"];

    [Theory]
    [MemberData(nameof(Cuts))]
    public void Competing_leaders_never_run_batches_at_once_and_every_call_gets_a_batch(string cut)
    {
        Seeds.Run(1, 300, fresh: 3_000, seed =>
        {
            var world = new LeaderWorld(seed, CutOf(cut));
            Assert.True(world.Run(calls: 40), $"{world.Open} calls wait for ever");
            Assert.True(world.MaxConcurrentBatches == 1, "two homes at once");
        });
    }

    [Fact]
    public void A_node_that_has_just_started_counts_no_fallbacks()
    {
        Assert.Equal(Quorum.Create(3, 2, 2, sloppy: false), TermlessBatchScheduler.QuorumOf(Bucket, TimeSpan.FromSeconds(3)));
        Assert.Equal(Bucket.Quorum, TermlessBatchScheduler.QuorumOf(Bucket, TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public void Connections_that_break_and_are_made_again_let_no_two_run_batches_at_once()
    {
        Seeds.Run(1, 1_000, fresh: 10_000, seed =>
        {
            var world = new LeaderWorld(seed, cut: null, breaks: true);
            Assert.True(world.Run(calls: 40), $"{world.Open} calls wait for ever");
            Assert.True(world.MaxConcurrentBatches == 1, "two homes at once");
        });
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("NoHandover")]
    public void A_leader_that_does_not_wait_for_the_one_before_it_is_detected(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(1, 20), seed => HasTwoLeaders(new LeaderWorld(seed, cut: null)));
    }

    [Theory]
    [InlineData(0.5, "begin")]
    [InlineData(1.5, "ask, ask")]
    public void A_hot_key_is_read_once_and_a_leader_that_may_have_been_suspected_asks_again(
        double secondsLater, string expected)
    {
        var leader = new TermlessBatchScheduler(A);
        var effects = new List<LeaderEffect>();
        var began = TimeSpan.FromSeconds(10);
        var view = new LeaderView(Settled(), 1, AllReachable, began);
        leader.OnCall([SomeKey], Bucket, Call(1), view, effects);
        foreach (var ask in effects.OfType<LeaderEffect.RequestYield>().ToList())
            leader.OnYielded(ask.Node, ask.For, ask.Number, view, effects);
        Assert.True(Assert.Single(effects.OfType<LeaderEffect.Begin>()).Reads);
        leader.OnBatchEnded(effects.OfType<LeaderEffect.Begin>().Single().Batch, isDone: true, confirmedAt: began, view, effects);
        effects.Clear();

        leader.OnCall([SomeKey], Bucket, Call(2), view with { Now = began + TimeSpan.FromSeconds(secondsLater) }, effects);
        Assert.Equal(expected, string.Join(", ", effects.Where(effect => effect is not LeaderEffect.StartTimer).Select(effect =>
            effect switch
            {
                LeaderEffect.Begin { Reads: false } => "begin",
                LeaderEffect.RequestYield => "ask",
                _ => $"{effect}",
            })));
    }

    /// <summary>
    /// A is back, and B, which has received A's request, still considers it unreachable. No other node could inform either of the
    /// other.
    /// </summary>
    [Fact]
    public void A_node_that_has_yielded_asks_before_it_leads_even_if_the_other_seems_unreachable()
    {
        var leader = new TermlessBatchScheduler(B);
        var effects = new List<LeaderEffect>();
        var view = new LeaderView(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
        leader.OnAsked(A, A, 1, [], view, effects);
        Assert.IsType<LeaderEffect.Yield>(Assert.Single(effects));
        effects.Clear();

        view = view with { ReachabilityVersion = 2, IsRoutable = Without(A, C) };
        leader.OnCall([SomeKey], Bucket, Call(1), view, effects);
        Assert.Equal(A, Assert.Single(effects.OfType<LeaderEffect.RequestYield>()).Node);
        Assert.Empty(effects.OfType<LeaderEffect.Begin>());
        leader.OnTick(view with { Now = view.Now + TermlessBatchScheduler.Freshness }, effects);
        Assert.Single(effects.OfType<LeaderEffect.Begin>());
    }

    /// <summary>
    /// A runs a batch that it began while it could not reach C. Then its connection to B breaks instead. C has made A no promise,
    /// and only C can ask A.
    /// </summary>
    [Fact]
    public void Before_yielding_a_primary_asks_the_nodes_that_the_requester_cannot_reach()
    {
        var leader = new TermlessBatchScheduler(C);
        var effects = new List<LeaderEffect>();
        var view = new LeaderView(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
        leader.OnAsked(B, B, 1, [A], view, effects);
        Assert.Empty(effects.OfType<LeaderEffect.Yield>());
        var ask = Assert.Single(effects.OfType<LeaderEffect.RequestYield>());
        Assert.Equal((A, B), (ask.Node, ask.For));
        leader.OnYielded(A, B, ask.Number, view, effects);
        Assert.Equal(new LeaderEffect.Yield(B, B, 1), effects[^1]);
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("HandoverUnconfirmed")]
    public void A_leader_that_starts_without_asking_the_previous_one_is_detected(string bug)
    {
        using var planted = PlantedBug.Enable(bug);
        Assert.Contains(Enumerable.Range(1, 200), seed => HasTwoLeaders(new LeaderWorld(seed, cut: null, breaks: true)));
    }

    [Fact]
    public void A_node_yields_to_an_unreachable_requester_only_once_it_is_reachable()
    {
        var leader = new TermlessBatchScheduler(B);
        var effects = new List<LeaderEffect>();
        var view = new LeaderView(Settled(), 1, Without(A), TimeSpan.FromSeconds(10));
        leader.OnAsked(A, A, 1, [], view, effects);
        Assert.IsType<LeaderEffect.StartTimer>(Assert.Single(effects));
        leader.OnTick(view with { ReachabilityVersion = 2, IsRoutable = AllReachable }, effects);
        Assert.IsType<LeaderEffect.Yield>(effects[^1]);
    }

    [Fact]
    public void A_leader_asks_an_unreachable_primary_through_one_that_has_already_yielded()
    {
        var leader = new TermlessBatchScheduler(A);
        var effects = new List<LeaderEffect>();
        var view = new LeaderView(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
        leader.OnCall([SomeKey], Bucket, Call(1), view, effects);
        leader.OnYielded(C, A, effects.OfType<LeaderEffect.RequestYield>().Single(ask => ask.Node == C).Number, view, effects);
        effects.Clear();
        leader.OnYieldFailed(B, isUnreachable: true, view with { IsRoutable = Without(B) }, effects);
        var again = Assert.Single(effects.OfType<LeaderEffect.RequestYield>());
        Assert.Equal((C, B), (again.Node, Assert.Single(again.Unreachable)));
        Assert.Empty(effects.OfType<LeaderEffect.Begin>());
    }

    [Fact]
    public void A_closing_leader_refuses_queued_calls_and_closes_when_its_batches_end()
    {
        var leader = new TermlessBatchScheduler(A);
        var effects = new List<LeaderEffect>();
        var view = new LeaderView(Settled(), 1, Without(B, C), TimeSpan.FromSeconds(10));
        leader.OnCall([SomeKey], Bucket, Call(1), view, effects);
        leader.OnCall([SomeKey], Bucket, Call(2), view, effects);
        var batch = effects.OfType<LeaderEffect.Begin>().Single().Batch;
        effects.Clear();
        leader.OnClose(view, effects);
        Assert.Equal(new RequestId(1, 2), Assert.IsType<LeaderEffect.Refuse>(Assert.Single(effects)).Call.Request);
        leader.OnBatchEnded(batch, isDone: true, confirmedAt: null, view, effects);
        Assert.IsType<LeaderEffect.Closed>(effects[^1]);
        leader.OnCall([SomeKey], Bucket, Call(3), view, effects);
        Assert.IsType<LeaderEffect.Refuse>(effects[^1]);
    }

    private static BatchCall Call(ulong number) => new(new RequestId(1, number), NoFunction.Instance, TimeSpan.MaxValue);

    private static (NodeId, NodeId)? CutOf(string name) => name switch
    {
        "A-B" => (A, B),
        "A-C" => (A, C),
        "B-C" => (B, C),
        _ => null,
    };

    private static bool HasTwoLeaders(LeaderWorld world)
    {
        world.Run(calls: 40);
        return world.MaxConcurrentBatches > 1;
    }
}
