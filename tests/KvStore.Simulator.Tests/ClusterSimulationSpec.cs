using KvStore.Core.Identity;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Storage;

namespace KvStore.Simulator.Tests;

public sealed class ClusterSimulationSpec
{
    /// <summary>Marks bugs in the path without an elected leader, which terms would mask.</summary>
    private const bool WithoutTerms = true;

    /// <summary>Costly combinations of workloads and faults, each of which another scenario has too.</summary>
    private static readonly string[] Combined =
    [
        "commands-sick", "commands-away", "commands-sick-change", "commands-pause", "transactions-change", "transactions-sick",
        "commands-split", "split-strict", "strong-split", "strong-change", "crashing-change",
    ];

    public static TheoryData<string> UsualScenarios => [.. Names.Except(Combined)];

    public static TheoryData<string> CombinedScenarios => [.. Combined];

    public static TheoryData<string> Scenarios => [.. Names];

    private static IEnumerable<string> Names => Scenario.All.Select(scenario => scenario.Name);

    [Theory]
    [MemberData(nameof(UsualScenarios))]
    public void Whatever_fails_no_acknowledged_write_is_lost_and_nothing_is_invented(string name) => Check(name, seed: 1);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(CombinedScenarios))]
    public void The_same_holds_in_combined_scenarios(string name) => Check(name, seed: 1);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Scenarios))]
    public void A_second_seed_shows_no_violation(string name) => Check(name, seed: 2);

    [Theory]
    [InlineData("partition")]
    public void A_bucket_without_terms_shows_no_violation(string name)
    {
        var usual = Scenario.Named(name)!;
        Assert.Empty(ClusterSimulation.Run(usual with { HasNoTerms = true, Faults = Faults }, seed: 1).Violations);

        async Task Faults(World world, SimulatedCluster cluster)
        {
            await usual.Faults(world, cluster);
            Assert.All(Enumerable.Range(0, cluster.Count), node => Assert.Equal(0, cluster.Node(node)!.Requests.Elections));
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("commands-restart")]
    public void Commands_without_terms_show_no_violation(string name) =>
        A_bucket_without_terms_shows_no_violation(name);

    /// <summary>Schedules change with the code, so <see cref="ReconnectSpec"/> scripts what this seed found.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_that_once_had_two_leaders_shows_no_violation() => Check("commands-away", seed: 0x1c4);

    /// <summary>The other process has not run the earlier tests, so state that outlives a run shows too.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_seed_takes_the_same_steps_in_any_process_and_another_seed_takes_others()
    {
        var names = Names.Where((_, i) => LongForm.IsOn || i % 5 == 0).ToList();
        var traces = SimulatorProcess.Run("--seed", "1", "--scenario", string.Join(',', names)).Split('\n');
        Assert.All(names, name => Assert.Contains(Check(name, seed: 1), traces));
        Assert.DoesNotContain(Check(names[0], seed: 2), traces);
    }

    [Theory]
    [Trait("Run", "Long")]
    [InlineData(false, 500)]
    [InlineData(true, 50)]
    public void No_further_seed_shows_a_violation(bool movesRing, int seeds) =>
        SimulatorProcess.CheckFreshSeeds(Scenario.All.Where(scenario => MovesRing(scenario.Name) == movesRing), seeds);

    /// <summary>With compression, the stored bytes decide the sizes of blocks, and so which reads reach the disk.</summary>
    [Fact]
    public void A_seed_stores_the_same_bytes_in_every_run()
    {
        Assert.Equal(Records(), Records());

        static List<string> Records()
        {
            using var world = new World(new SimulationOptions());
            var cluster = new SimulatedCluster(world, nodes: 1);
            var found = new List<string>();
            world.Run(async () =>
            {
                await cluster.StartAll();
                // Enough ring changes for a snapshot of the ring log.
                for (var i = 0; i < 32; i++) await cluster.Flush(0, BucketName.Default);
                using var records = cluster.Node(0)!.Disk.Store.NewIterator(new IterateOptions());
                for (records.SeekToFirst(); records.Valid; records.Next())
                    found.Add($"{Convert.ToHexString(records.Key)} {Convert.ToHexString(records.Value)}");
            });
            Assert.NotEmpty(found);
            return found;
        }
    }

    [Fact]
    public void A_run_that_does_not_end_fails_and_says_what_it_waits_for()
    {
        var endless = new Scenario("endless", "nobody ever joins", 3, (_, cluster) => cluster.CommitStaged(0, _ => false));
        var failure = Assert.Throws<SimulationException>(
            () => ClusterSimulation.Run(endless, 1, longest: TimeSpan.FromSeconds(30)));
        Assert.StartsWith(
            "the run has not ended after 00:00:30: it waits for what is staged at n1 to be decided; n1 has 1.1, 3 members",
            failure.Message, StringComparison.Ordinal);
        Assert.Contains("./kv sim --seed", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>The general checker must find bugs that lose data, without dedicated tests.</summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("AckCountedTwice", "partition", WithoutTerms)]
    [InlineData("AckBeforeDurable", "outage")]
    [InlineData("EmptyReplicaVotes", "emptied")]
    [InlineData("MergeKeepsArriving", "crash")]
    public void A_planted_bug_is_caught(string bug, string scenario, bool hasNoTerms = false)
    {
        using var planted = PlantedBug.Enable(bug);
        var faults = Scenario.Named(scenario)! with { HasNoTerms = hasNoTerms };
        var caught = Enumerable.Range(1, 300)
            .Select(seed => ClusterSimulation.Run(faults, (ulong)seed, hasPlantedBug: true))
            .FirstOrDefault(
                result => result.Violations.Any(violation => violation.StartsWith("lost write", StringComparison.Ordinal)));
        Assert.NotNull(caught);
    }

    /// <summary>As above, for increments.</summary>
    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("RepeatRuns", "commands")]
    [InlineData("NoReading", "commands")]
    [InlineData("SendsOneKey", "commands")]
    [InlineData("NoHandover", "commands-restart", WithoutTerms)]
    public void A_planted_bug_of_leaders_is_caught(string bug, string scenario, bool hasNoTerms = false)
    {
        using var planted = PlantedBug.Enable(bug);
        var faults = Scenario.Named(scenario)! with { HasNoTerms = hasNoTerms };
        var caught = Enumerable.Range(1, 100)
            .Select(seed => ClusterSimulation.Run(faults, (ulong)seed, hasPlantedBug: true))
            .FirstOrDefault(
                result => result.Violations.Any(violation => violation.Contains("increment", StringComparison.Ordinal)));
        Assert.NotNull(caught);
    }

    private static bool MovesRing(string scenario) => scenario.EndsWith("change", StringComparison.Ordinal);

    /// <summary>Checks one run, and returns its trace as <c>kv sim</c> prints it.</summary>
    private static string Check(string name, ulong seed)
    {
        var result = ClusterSimulation.Run(Scenario.Named(name)!, seed);
        Assert.True(
            result.Violations.Count == 0, $"{string.Join('\n', result.Violations)}\n./kv sim --seed {seed} --scenario {name}");
        Assert.NotEmpty(result.History.Writes);
        Assert.NotEmpty(result.History.Reads);
        if (MovesRing(name)) Assert.NotNull(result.History.Reads.Last().State);
        return $"{name}: {result.Steps} steps, trace {result.TraceHash:x16}";
    }
}
