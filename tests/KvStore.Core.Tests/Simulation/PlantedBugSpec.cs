using Xunit.Abstractions;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// The simulator's general checkers, which know none of the planted bugs, must find each within a bounded number of runs. Without
/// a bug they find nothing (<see cref="SimulationSpec"/>).
/// </summary>
public sealed class PlantedBugSpec(ITestOutputHelper output)
{
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("AckCountedTwice")]
    [InlineData("OnlyOldPrimariesCounted")]
    [InlineData("IncarnationSurvivesDrop")]
    [InlineData("LateArrivalsAccepted")]
    [InlineData("EmptyReplicaVotes")]
    [InlineData("WatermarkByMaximum")]
    [InlineData("TombstoneReapedEarly")]
    [InlineData("DotReused")]
    [InlineData("LeaseJumpAfterLoss")]
    [InlineData("AckBeforeDurable")]
    [InlineData("BlindWriteSupersedes")]
    [InlineData("MergeKeepsArriving")]
    [InlineData("RetryMintsAgain")]
    [InlineData("UnreadableIsNothing")]
    [InlineData("FilledTooEarly")]
    [InlineData("RetiredUnseen")]
    [InlineData("ExpiredHintForgotten")]
    public void The_checkers_catch_each_planted_bug(string bug) => CatchWith(bug, options => options);

    /// <summary>
    /// Delays rings and increases the load. Otherwise a stale epoch occurs only once in tens of thousands of runs.
    /// </summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("StaleEpochAccepted")]
    public void A_replica_that_accepts_an_old_epoch_is_caught(string bug) => CatchWith(bug, options => options with
    {
        Strict = true, Moves = true, RingLag = 30_000, Keys = 1, Clients = 4, Nodes = Math.Max(5, options.Nodes),
        OperationsPerClient = 30,
    });

    /// <summary>The next phase and the fill must wait for calls that were admitted before the fence.</summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("FenceNotDrained")]
    public void A_fence_that_does_not_wait_for_what_is_in_flight_is_caught(string bug) => CatchWith(bug, options => options with
    {
        Moves = true, Strict = true, Crashes = false, Wipes = false, Damage = false, Loss = 0.15,
        Keys = 2, Clients = 4, Nodes = 5, OperationsPerClient = 40, LoadMilliseconds = 3_000,
    });

    /// <summary>
    /// An isolated primary stays in an older phase for at most two seconds, so many reads and writes must happen in that time.
    /// </summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("PhaseBeforeFence")]
    public void A_phase_that_begins_before_all_have_fenced_the_one_before_is_caught(string bug) => CatchWith(bug, Busy);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("FillBeforeFence")]
    [InlineData("FailedExchangeFills")]
    public void A_defect_of_moves_is_caught(string bug) =>
        CatchWith(bug, options => options with { Moves = true, Strict = true, OperationsPerClient = 40 });

    /// <summary>The receiver must crash while it stores the last states, so its disk is slow.</summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("HandedOverBeforeDurable")]
    public void A_fill_that_ends_before_its_states_are_stored_is_caught(string bug) => CatchWith(bug, options => options with
    {
        Moves = true, Strict = true, Crashes = true, OperationsPerClient = 40, LoadMilliseconds = 3_000,
    });

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("HintDroppedWhenSent")]
    public void A_lost_hint_is_caught(string bug) => CatchWith(bug, Lossy);

    /// <summary>The conditions that expose those bugs must cause no violation by themselves.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void Without_a_defect_nothing_is_found() => SimRuns.AssertSound(
        200, fresh: 1_000,
        seed => SimOptions.Draw(seed) with { Moves = true, Strict = true, Nodes = 5, OperationsPerClient = 40 },
        output);

    [Fact]
    [Trait("Run", "Release")]
    public void Without_a_defect_nothing_is_found_however_busy_the_primaries_are() =>
        SimRuns.AssertSound(60, fresh: 300, seed => Busy(SimOptions.Draw(seed)), output);

    [Fact]
    [Trait("Run", "Release")]
    public void Without_a_defect_nothing_is_found_however_many_messages_are_lost() =>
        SimRuns.AssertSound(200, fresh: 1_000, seed => Lossy(SimOptions.Draw(seed)), output);

    /// <summary>These bugs do not depend on terms, and show sooner if any replica coordinates writes.</summary>
    private void CatchWith(string bug, Func<SimOptions, SimOptions> change) =>
        SimRuns.Catch(bug, seed => change(SimOptions.Draw(seed) with { Terms = false }), output, FirstSeedOf(bug));

    private static int FirstSeedOf(string bug) => bug switch
    {
        "PhaseBeforeFence" => 3_891,
        "OnlyOldPrimariesCounted" => 315,
        "LeaseJumpAfterLoss" => 2_126,
        "DotReused" => 671,
        "EmptyReplicaVotes" => 1_076,
        "FillBeforeFence" => 5_107,
        "FenceNotDrained" => 4_866,
        _ => 1,
    };

    /// <summary>A lost hint shows only if no later write, delete or crash covers it up.</summary>
    private static SimOptions Lossy(SimOptions options) => options with
    {
        Loss = 0.3, Partitions = true, OperationsPerClient = 2, Deletes = 0, Expiries = 0,
        Crashes = false, Wipes = false, Damage = false, Moves = false,
    };

    private static SimOptions Busy(SimOptions options) => options with
    {
        Moves = true, Strict = true, Partitions = true, Crashes = false, Wipes = false, Damage = false, Loss = 0.15,
        Hot = true, Keys = 1, Clients = 4, Nodes = 5, OperationsPerClient = 150, LoadMilliseconds = 3,
    };
}
