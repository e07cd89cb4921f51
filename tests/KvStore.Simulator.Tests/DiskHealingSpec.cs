using KvStore.Core.Calls;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Disks;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Whole nodes heal damaged files, and drop nothing that no other node can replace.</summary>
public sealed class DiskHealingSpec
{
    private World _world = null!;
    private SimulatedCluster _cluster = null!;
    private ColdKeys _cold = null!;
    private int _failingReads;

    private KvNode Victim => _cluster.Node(0)!;

    [Fact]
    public void A_running_node_heals_although_every_block_is_damaged_and_then_restarts() => Run(3, async () =>
    {
        var promises = new Promises(Victim);
        foreach (var path in Paths(""))
        {
            for (var at = 10L; at < _cluster.Files(0).LengthOf(path); at += 100) _cluster.Files(0).FlipBit(path, 8 * at);
        }
        Victim.Repairs.Start();
        await Healed();
        Assert.Null(promises.BrokenBy(Victim));
        _cluster.Crash(0, CrashKind.Reset);
        await _cluster.Start(0);
        Assert.Equal(2u, Victim.Disk.Data.StartNumber);
        _cold.CheckStored();
    });

    /// <summary>The second failure hits the scan that the first one has caused.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Reads_that_fail_only_briefly_lose_no_key_and_no_count(int failures) => Run(3, async () =>
    {
        // The first read opens the table, which survives a failure. The failure must hit a block with keys.
        await _cold.Read(0, key: 0);
        _failingReads = failures;
        var read = Assert.IsType<ReplicaProtocol.ReplicaRead>(await _cold.Read(0, key: 1));
        Assert.Equal(ReadReplyKind.Unreadable, read.Answer.Kind);
        await _world.Delay(TimeSpan.FromSeconds(5));

        await Healed();
        Assert.Equal(ColdKeys.Count, Victim.Keys);
    });

    [Fact]
    public void An_only_copy_is_dropped_only_when_the_operator_accepts_the_risk() => Run(1, async () =>
    {
        await RestartDamaged();
        var unreadable = Unreadable();
        Victim.Repairs.Start();
        await _world.Delay(TimeSpan.FromSeconds(5));
        Assert.True(Victim.Disk.Damage.NeedsOperator);
        Assert.NotEmpty(unreadable);
        Assert.Equal(unreadable, Unreadable());

        Victim.Repairs.Start(acceptsRisk: true);
        await Until(() => DiskFaults.Unhealed(Victim) is null);
        for (var key = 0; key < ColdKeys.Count; key++)
            Assert.Equal(
                unreadable.Contains(key) ? ReadReplyKind.NotFound : ReadReplyKind.Found,
                Assert.IsType<ReplicaProtocol.ReplicaRead>(await _cold.Read(0, key)).Answer.Kind);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Nothing_is_dropped_while_a_peer_is_away_and_the_damaged_node_does_not_lead() => Run(3, async () =>
    {
        _cluster.Crash(2, CrashKind.Reset);
        await RestartDamaged();
        await _world.Delay(TimeSpan.FromSeconds(10));
        Assert.Equal((1, 0L), (Victim.Disk.Damage.Blocks, Victim.Disk.Damage.Healed));
        Assert.Equal(Core.Health.SlowReason.Damaged, _cluster.Node(1)!.SlowReasonOf(Victim.Settings.Id));
        await _cluster.Start(2);
        await Healed();
        await Until(() => _cluster.Node(1)!.ReportedSlowReasonOf(Victim.Settings.Id) is null);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_dropped_range_is_not_served_before_the_comparison_even_after_a_crash() => Run(3, async () =>
    {
        _cluster.DamageLargestTable(0);
        Victim.Repairs.Start();
        await Until(() => Victim.Disk.Damage.Healed > 0);
        _cluster.Isolate(0);
        _cluster.Crash(0, CrashKind.Silent);
        await _cluster.Start(0);
        await _world.Delay(TimeSpan.FromSeconds(1));
        await _cold.CheckServed(0);
        Assert.True(Victim.Disk.Damage.HasLosses);
        _cluster.HealAll();
        await Healed();
    });

    [Fact]
    [Trait("Run", "Release")]
    public void The_scrub_finds_damage_that_nobody_reads_although_the_node_restarts_more_often() => Run(1, async () =>
    {
        _cluster.Set(0, "kv-store.storage.scrub-interval = 3m");
        for (var start = 0; start < 3; start++)
        {
            await _cluster.Stop(0);
            await _cluster.Start(0);
            await _world.Delay(TimeSpan.FromSeconds(1));
            if (start == 2) _cluster.DamageLargestTable(0);
            await _world.Delay(TimeSpan.FromSeconds(100));
            Assert.Equal(start == 2, Victim.Repairs.Progress.ScrubbedBytes > 0);
        }
        Assert.Equal(1, Victim.Disk.Damage.Blocks);
    });

    [Fact]
    public void A_node_that_has_lost_its_identity_while_stopped_asks_to_be_replaced() => Run(1, async () =>
    {
        _cluster.Crash(0, CrashKind.Reset);
        foreach (var path in Paths(".sst")) _cluster.Files(0).FlipBit(path, 0);
        var refused = await Assert.ThrowsAsync<StorageException>(() => _cluster.Start(0));
        Assert.Contains("kv replace", refused.Message, StringComparison.Ordinal);
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("disks", 5)]
    [InlineData("disks-commands", 1)]
    [InlineData("disks-objects", 1)]
    [InlineData("disks-tables", 1)]
    public void Random_damage_heals_under_other_faults(string scenario, int seeds) => Assert.All(
        Enumerable.Range(1, seeds),
        seed => Assert.Empty(ClusterSimulation.Run(Scenario.Named(scenario)!, (ulong)seed).Violations));

    [Theory]
    [Trait("Run", "Long")]
    [InlineData("disks", 500)]
    [InlineData("disks-commands", 50)]
    [InlineData("disks-objects", 50)]
    [InlineData("disks-tables", 50)]
    public void Random_damage_heals_in_many_seeds(string scenario, int seeds) =>
        Random_damage_heals_under_other_faults(scenario, seeds);

    [Theory]
    [Trait("Run", "Planted")]
    [InlineData("DropKeepsWatermarks", "lost write")]
    [InlineData("DropUncoversOldValue", "resurrection")]
    [InlineData("DropForgetsStart", "broken promise")]
    [InlineData("DropForgetsTerm", "broken promise")]
    public void A_planted_bug_of_healing_is_caught(string bug, string violation)
    {
        using var planted = PlantedBug.Enable(bug);
        var scenario = Scenario.Named("disks")! with { HasStrongKeys = false };
        Assert.Contains(Enumerable.Range(1, 100), seed =>
            Record.Exception(() => ClusterSimulation.Run(scenario, (ulong)seed, hasPlantedBug: true)) is SimulationException found
            && found.Message.Contains(violation, StringComparison.Ordinal));
    }

    private void Run(int nodes, Func<Task> test)
    {
        using var world = new World(new SimulationOptions { MaxSteps = 1_000_000 });
        _world = world;
        _cluster = new SimulatedCluster(world, nodes) { WrapFiles = WithFailingReads };
        _cold = new ColdKeys(world, _cluster);
        world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await _cold.Fill();
            Victim.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance, null);
            await world.Delay(TimeSpan.FromSeconds(2));
            Victim.Disk.Store.Compact();
            await world.Delay(TimeSpan.FromSeconds(1));
            await test();
        });
    }

    private IFileSystem WithFailingReads(int node, IFileSystem files) =>
        node == 0 ? new FaultyFileSystem(files) { Plan = FaultOf } : files;

    private Fault FaultOf(FileCall call)
    {
        var readsTable = call.Operation == FileOperation.Read && call.Path.EndsWith(".sst", StringComparison.Ordinal);
        if (!readsTable || _failingReads == 0) return Fault.None;
        _failingReads--;
        return Fault.IOError;
    }

    private IEnumerable<string> Paths(string ending) => _cluster.Files(0).List("/data")
        .Where(name => name.EndsWith(ending, StringComparison.Ordinal)).Select(name => $"/data/{name}");

    private List<int> Unreadable() =>
    [
        .. Enumerable.Range(0, ColdKeys.Count).Where(number => ColdKeys.KeyOf(number) is var key
            && Victim.Disk.Load(DataKeys.State(Victim.Ring.PartitionOf(key), key)).Set is null),
    ];

    private Task RestartDamaged()
    {
        _cluster.Crash(0, CrashKind.Reset);
        _cluster.DamageLargestTable(0);
        return _cluster.Start(0);
    }

    private async Task Healed()
    {
        await Until(() => DiskFaults.Unhealed(Victim) is null);
        _cold.CheckStored();
    }

    private async Task Until(Func<bool> isDone)
    {
        for (var until = _world.Now + TimeSpan.FromMinutes(2); !isDone(); await _world.Delay(TimeSpan.FromMilliseconds(10)))
        {
            if (_world.Now > until) Assert.Fail($"The node still has: {DiskFaults.Unhealed(Victim)}");
        }
    }
}
