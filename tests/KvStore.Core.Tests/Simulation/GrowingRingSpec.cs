using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// Simulates clusters that start with one node, grow to five and shrink again, while clients read and write and faults occur.
/// </summary>
public sealed class GrowingRingSpec(ITestOutputHelper output)
{
    [Fact]
    public void No_acknowledged_write_is_missed_while_nodes_join_one_another() => FindNothing(Growing);

    [Fact]
    public void No_acknowledged_write_is_missed_while_nodes_join_crash_and_are_cut_off() =>
        FindNothing(seed => Growing(seed) with { Crashes = true, Partitions = true });

    /// <summary>
    /// The ring treats no node as dead here, because a ring that continues without a node guarantees nothing for quorums below a
    /// majority.
    /// </summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(1, 3)]
    [InlineData(3, 1)]
    [InlineData(2, 3)]
    public void All_overlapping_quorums_overlap_in_every_epoch(int r, int w) =>
        FindNothing(seed => WithNumbers(seed, r, w));

    [Theory]
    [InlineData(4326)]
    [InlineData(9270)]
    public void A_read_that_began_before_a_primary_left_misses_no_write_that_only_that_one_had(int seed) =>
        Assert.Empty(SimRuns.Run(WithNumbers(seed, r: 3, w: 1) with { Terms = false }));

    [Fact]
    public void A_wiped_primary_does_not_become_complete_by_a_fill_from_a_departing_primary() =>
        Assert.Empty(SimRuns.Run(Growing(seed: 1248) with { Terms = false }));

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("OnlyOldPrimariesCounted", 642)]
    [InlineData("FilledTooEarly")]
    public void A_planted_bug_in_ring_growth_is_caught(string bug, int firstSeed = 1) =>
        SimRuns.Catch(bug, Growing, output, firstSeed);

    private static SimOptions Growing(int seed) =>
        SimOptions.Draw(seed) with
        {
            Grows = true,
            Moves = true,
            Strict = true,
            Nodes = 5,
            OperationsPerClient = 40,
            Monotonic = true,
        };

    private static SimOptions WithNumbers(int seed, int r, int w) =>
        Growing(seed) with { Numbers = (r, w), Crashes = false, Wipes = false, Damage = false };

    private void FindNothing(Func<int, SimOptions> draw) => SimRuns.AssertSound(100, fresh: 10_000, draw, output);
}
