using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Simulates leaders that fail while many clients write one key.</summary>
public sealed class TermSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void No_request_is_applied_twice_when_leaders_fail() => SimRuns.AssertSound(300, fresh: 30_000, Failing, output);

    [Theory]
    [InlineData(93057871)]
    [InlineData(93058540)]
    public void A_deposed_leader_that_loses_its_majority_does_not_store_a_write_that_was_repeated(int seed) =>
        Assert.Empty(SimRuns.Run(Failing(seed)));

    [Fact]
    public void The_runs_have_elections_repeated_requests_and_acknowledged_writes()
    {
        var worlds = Enumerable.Range(1, 20).Select(seed => new SimWorld(Failing(seed))).ToList();
        worlds.ForEach(world => world.Run());
        Assert.InRange(worlds.Average(world => world.Terms.Elections), 5, 200);
        Assert.InRange(worlds.Average(world => world.Terms.Repeats), 5, 200);
        Assert.InRange(worlds.Average(world => world.History.Writes.Values.Count(write => write.Acked is not null)), 20, 60);
    }

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("StaleTermAccepted", "T3")]
    [InlineData("TermForgottenAtRestart", "T")]
    [InlineData("TermPromisedBeforeOlderCallsEnd", "T2")]
    [InlineData("LeaderStoresBeforeAcceptance", "T4")]
    [InlineData("UnansweredCountsAsRejected", "T3")]
    [InlineData("SupersededAttemptMissed", "T3")]
    [InlineData("RepeatAfterFailedRead", "T3")]
    [InlineData("RepeatWithoutProof", "T3")]
    [InlineData("RetryMintsAgain", "T3")]
    [InlineData("RepeatInSameTerm", "Invariant broken: an attempt with an unknown outcome")]
    public void A_planted_bug_of_terms_is_caught(string bug, string violation, int firstSeed = 1) =>
        SimRuns.Catch(bug, Failing, output, firstSeed, violation);

    private static SimOptions Failing(int seed) => SimOptions.Draw(seed) with
    {
        Terms = true, Failovers = 0.3, Nodes = 3 + seed % 3, Keys = 1, Clients = 4, OperationsPerClient = 15, Hot = true,
        Overwrites = 0.6, LoadMilliseconds = 3,
    };
}
