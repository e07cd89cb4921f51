using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Homes;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Homes;

public sealed class HomeSpec
{
    private static readonly BucketDefinition Bucket = new(BucketName.Default, new RingEpoch(1, 1), BucketPolicy.Siblings, Quorum.Default, null);

    public static TheoryData<string> Cuts => ["none", "A-B", "A-C", "B-C"];

    [Theory]
    [MemberData(nameof(Cuts))]
    public void Whoever_wants_to_be_home_no_two_run_turns_at_once_and_every_call_gets_one(string cut)
    {
        for (var seed = 1; seed <= 300; seed++)
        {
            var world = new HomeWorld(seed, CutOf(cut));
            Assert.True(world.Run(calls: 40), $"seed {seed}: {world.Open} calls wait for ever");
            Assert.True(world.TurnsAtOnce == 1, $"seed {seed}: two homes at once");
        }
    }

    [Fact]
    public void A_node_that_has_just_started_counts_no_stand_ins()
    {
        Assert.Equal(Quorum.Create(3, 2, 2, sloppy: false), Home.QuorumOf(Bucket, TimeSpan.FromSeconds(3)));
        Assert.Equal(Bucket.Quorum, Home.QuorumOf(Bucket, TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public void Lines_that_break_and_are_made_again_let_no_two_run_turns_at_once()
    {
        for (var seed = 1; seed <= 1000; seed++)
        {
            var world = new HomeWorld(seed, cut: null, breaks: true);
            Assert.True(world.Run(calls: 40), $"seed {seed}: {world.Open} calls wait for ever");
            Assert.True(world.TurnsAtOnce == 1, $"seed {seed}: two homes at once");
        }
    }

    [Fact]
    public void A_home_that_does_not_wait_for_the_one_before_it_is_found() => Assert.Contains(Enumerable.Range(1, 20), seed =>
    {
        var world = new HomeWorld(seed, cut: null, PlantedHomeBugs.NoHandover);
        world.Run(calls: 40);
        return world.TurnsAtOnce > 1;
    });

    /// <summary>The last row is a planted bug, and what it does.</summary>
    [Theory]
    [InlineData(nameof(PlantedHomeBugs.None), 0.5, "begin")]
    [InlineData(nameof(PlantedHomeBugs.None), 1.5, "ask, ask")]
    [InlineData(nameof(PlantedHomeBugs.WordNeverOld), 1.5, "begin")]
    public void A_hot_key_reads_once_and_a_home_that_may_have_been_taken_for_away_asks_again(string bug, double secondsLater, string expected)
    {
        var (home, effects, began) = (new Home(A) { Bugs = Enum.Parse<PlantedHomeBugs>(bug) }, new List<HomeEffect>(), TimeSpan.FromSeconds(10));
        var view = new HomeView(Settled(), 1, AllReachable, began);
        home.OnCall([SomeKey], Bucket, Call(1), view, effects);
        foreach (var ask in effects.OfType<HomeEffect.Ask>().ToList()) home.OnYielded(ask.Node, ask.For, ask.Number, view, effects);
        Assert.True(Assert.Single(effects.OfType<HomeEffect.Begin>()).Reads);
        home.OnTurnEnded(effects.OfType<HomeEffect.Begin>().Single().Turn, isDone: true, readAt: began, view, effects);
        effects.Clear();

        home.OnCall([SomeKey], Bucket, Call(2), view with { Now = began + TimeSpan.FromSeconds(secondsLater) }, effects);
        Assert.Equal(expected, string.Join(", ", effects.Where(effect => effect is not HomeEffect.StartTimer).Select(effect => effect switch
        {
            HomeEffect.Begin { Reads: false } => "begin",
            HomeEffect.Ask => "ask",
            _ => $"{effect}",
        })));
    }

    /// <summary>A is back, and B, which has heard A's question, still takes it for away: nobody else could tell the two of each other.</summary>
    [Fact]
    public void Who_has_given_his_word_asks_before_he_begins_even_if_the_other_seems_to_be_away()
    {
        var (home, effects) = (new Home(B), new List<HomeEffect>());
        var view = new HomeView(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
        home.OnAsked(A, A, 1, [], view, effects);
        Assert.IsType<HomeEffect.Yield>(Assert.Single(effects));
        effects.Clear();

        view = view with { Opinion = 2, IsReachable = Without(A, C) };
        home.OnCall([SomeKey], Bucket, Call(1), view, effects);
        Assert.Equal(A, Assert.Single(effects.OfType<HomeEffect.Ask>()).Node);
        Assert.Empty(effects.OfType<HomeEffect.Begin>());
        home.OnTick(view with { Now = view.Now + Home.Freshness }, effects);
        Assert.Single(effects.OfType<HomeEffect.Begin>());
    }

    /// <summary>A runs a turn that it began while it couldn't reach C. Then its line to B breaks instead: C has given A no word, and alone can ask.</summary>
    [Fact]
    public void An_owner_asks_those_first_whom_the_asker_cannot_reach()
    {
        var (home, effects) = (new Home(C), new List<HomeEffect>());
        var view = new HomeView(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
        home.OnAsked(B, B, 1, [A], view, effects);
        Assert.Empty(effects.OfType<HomeEffect.Yield>());
        var ask = Assert.Single(effects.OfType<HomeEffect.Ask>());
        Assert.Equal((A, B), (ask.Node, ask.For));
        home.OnYielded(A, B, ask.Number, view, effects);
        Assert.Equal(new HomeEffect.Yield(B, B, 1), effects[^1]);
    }

    [Fact]
    public void A_home_that_begins_though_the_one_before_it_was_not_asked_is_found() => Assert.Contains(Enumerable.Range(1, 200), seed =>
    {
        var world = new HomeWorld(seed, cut: null, PlantedHomeBugs.NobodyVouches, breaks: true);
        world.Run(calls: 40);
        return world.TurnsAtOnce > 1;
    });

    [Fact]
    public void Who_cannot_be_answered_yet_is_given_no_word_that_would_be_old_when_it_arrives()
    {
        var (home, effects) = (new Home(B), new List<HomeEffect>());
        var view = new HomeView(Settled(), 1, Without(A), TimeSpan.FromSeconds(10));
        home.OnAsked(A, A, 1, [], view, effects);
        Assert.IsType<HomeEffect.StartTimer>(Assert.Single(effects));
        home.OnTick(view with { Opinion = 2, IsReachable = AllReachable }, effects);
        Assert.IsType<HomeEffect.Yield>(effects[^1]);
    }

    [Fact]
    public void Who_finds_an_owner_out_of_reach_has_him_asked_by_one_that_has_yielded_already()
    {
        var (home, effects) = (new Home(A), new List<HomeEffect>());
        var view = new HomeView(Settled(), 1, AllReachable, TimeSpan.FromSeconds(10));
        home.OnCall([SomeKey], Bucket, Call(1), view, effects);
        home.OnYielded(C, A, effects.OfType<HomeEffect.Ask>().Single(ask => ask.Node == C).Number, view, effects);
        effects.Clear();
        home.OnNotYielded(B, isAway: true, view with { IsReachable = Without(B) }, effects);
        var again = Assert.Single(effects.OfType<HomeEffect.Ask>());
        Assert.Equal((C, B), (again.Node, Assert.Single(again.Away)));
        Assert.Empty(effects.OfType<HomeEffect.Begin>());
    }

    [Fact]
    public void A_home_that_closes_refuses_what_waits_and_is_closed_when_its_turns_are_over()
    {
        var (home, effects) = (new Home(A), new List<HomeEffect>());
        var view = new HomeView(Settled(), 1, Without(B, C), TimeSpan.FromSeconds(10));
        home.OnCall([SomeKey], Bucket, Call(1), view, effects);
        home.OnCall([SomeKey], Bucket, Call(2), view, effects);
        var turn = effects.OfType<HomeEffect.Begin>().Single().Turn;
        effects.Clear();
        home.OnClose(view, effects);
        Assert.Equal(new RequestId(1, 2), Assert.IsType<HomeEffect.Refuse>(Assert.Single(effects)).Call.Request);
        home.OnTurnEnded(turn, isDone: true, readAt: null, view, effects);
        Assert.IsType<HomeEffect.Closed>(effects[^1]);
        home.OnCall([SomeKey], Bucket, Call(3), view, effects);
        Assert.IsType<HomeEffect.Refuse>(effects[^1]);
    }

    private static TurnCall Call(ulong number) => new(new RequestId(1, number), null!, TimeSpan.MaxValue);

    private static (NodeId, NodeId)? CutOf(string name) => name switch
    {
        "A-B" => (A, B),
        "A-C" => (A, C),
        "B-C" => (B, C),
        _ => null,
    };
}
