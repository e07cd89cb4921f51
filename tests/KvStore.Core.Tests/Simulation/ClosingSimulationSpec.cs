using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

/// <summary>Simulates primaries that close incarnations during faults, while late copies of their writes are under way.</summary>
public sealed class ClosingSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void Closing_incarnations_loses_no_write_and_revives_no_value() =>
        SimRuns.AssertSound(150, fresh: 30_000, Closing, output);

    [Fact]
    public void The_runs_close_incarnations_before_the_faults_end()
    {
        var worlds = Enumerable.Range(1, 40).Select(seed => new SimWorld(Closing(seed))).ToList();
        worlds.ForEach(world => world.Run());
        Assert.InRange(worlds.Count(world => world.Closings.DuringFaults > 0), 4, 40);
    }

    private static SimOptions Closing(int seed) => SimOptions.Draw(seed) with
    {
        ReapsOften = true, Crashes = true, Failovers = 0.4, Nodes = 3 + seed % 3, Keys = 3, Clients = 3, Hot = false,
        Deletes = 0.5, Lateness = 0.05 + seed % 4 * 0.05, LoadMilliseconds = 3, RingLag = 2_000,
    };
}
