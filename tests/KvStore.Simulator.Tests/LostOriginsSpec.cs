using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Storage;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Dead keys leave the disks although no replica vouches for their dots any more. Anti-entropy keeps its interval of ten
/// minutes, so no exchange has covered the writes when the fault occurs.
/// </summary>
public sealed class LostOriginsSpec : IDisposable
{
    private const int Keys = 30;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly World _world = new(new SimulationOptions { MaxSteps = 2_000_000 });
    private SimulatedCluster _cluster = null!;
    private ulong _sessions;

    private IEnumerable<int> Running => Enumerable.Range(0, _cluster.Count).Where(node => _cluster.Ring(node) is not null);

    public void Dispose() => _world.Dispose();

    [Fact]
    public void The_expired_keys_of_a_replaced_node_are_reaped() => Run(3, async () =>
    {
        await WriteExpiring();
        await Replace(2);
        await UntilStored(0);
    });

    /// <summary>One pass finds the keys and the next reaps them. A pass is due after at most 12.5 minutes.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void With_default_settings_the_second_pass_after_a_replacement_reaps_the_keys() => Run(3, async () =>
    {
        await WriteExpiring();
        await Replace(2);
        await _world.Delay(TimeSpan.FromMinutes(26));
        Assert.Equal(0, Stored());
    }, reapInterval: "10m");

    [Fact]
    [Trait("Run", "Release")]
    public void The_expired_keys_of_a_removed_node_are_reaped() => Run(5, async () =>
    {
        await WriteExpiring();
        var lost = _cluster.Id(2);
        _cluster.Crash(2, CrashKind.Reset);
        await _world.Delay(10 * Second);
        await Commit(new RingCommands.Stage(new RingChange.Remove(lost)), lost);
        await UntilStored(0);
    });

    [Fact]
    [Trait("Run", "Release")]
    public void The_expired_keys_of_a_node_that_has_healed_a_block_are_reaped() => Run(3, async () =>
    {
        await WriteExpiring();
        var victim = _cluster.Node(2)!;
        victim.Disk.Store.Compact();
        await _world.Delay(Second);
        _cluster.DamageLargestTable(2);
        victim.Repairs.Start();
        for (var waits = 0; waits < 120 && victim.Disk.Damage.Healed == 0; waits++) await _world.Delay(Second);
        Assert.True(victim.Disk.Damage.Healed > 0);
        await UntilStored(0);
    });

    /// <summary>The two writes have dots of one incarnation, whose node loses its data.</summary>
    [Fact]
    [Trait("Run", "Release")]
    public void A_write_that_only_an_absent_fallback_holds_survives_the_reaping_of_its_neighbors() => Run(5, async () =>
    {
        var ring = _cluster.Ring(0)!;
        var dead = KeyOf("dead");
        var live = Enumerable.Range(0, 10_000).Select(number => $"live{number}")
            .First(name => ring.PartitionOf(KeyOf(name)) == ring.PartitionOf(dead));
        var list = ring.PreferenceList(dead, 3);
        var leader = Running.Single(node => _cluster.Id(node) == list.Primaries[0]);
        var fallback = Running.First(node => !list.IsPrimary(_cluster.Id(node)));
        await Send(leader, "SET", "dead", "v", "EX", "30");
        _cluster.Split([leader, fallback]);
        await _world.Delay(10 * Second);
        await Send(leader, "SET", live, "acknowledged");
        _cluster.Crash(leader, CrashKind.Reset);
        _cluster.Empty(leader);
        _cluster.HealAll();
        _cluster.Isolate(fallback);
        await _cluster.Start(leader);
        await _world.Delay(90 * Second);

        _cluster.HealAll();
        await UntilStored(3);
        Assert.Equal(["acknowledged"], CommandSession.TextsOf(await Send(leader, "GET", live)));
    });

    private static BucketKey KeyOf(string name) => new(BucketName.Default, Key.Of(name));

    private void Run(int nodes, Func<Task> test, string reapInterval = "5s")
    {
        var settings = $"kv-store.anti-entropy {{ interval = 10m, reap-interval = {reapInterval} }}";
        _cluster = new SimulatedCluster(_world, nodes, settings);
        _world.Run(async () =>
        {
            await _cluster.StartAll();
            await _cluster.Connected();
            await test();
        });
    }

    private async Task WriteExpiring()
    {
        // The values outweigh the metadata, so that the middle of a table is a data block.
        var random = new Random(1);
        for (var key = 0; key < Keys; key++) await Send(0, "SET", $"session{key}", random.GetHexString(1_000), "EX", "20");
        await _world.Delay(Second);
    }

    private async Task<KvStore.Redis.Commands.Reply> Send(int node, params string[] command)
    {
        var session = new CommandSession(_world, _cluster, ++_sessions) { Node = node };
        var (result, answers) = await session.Send(KeyOf(command[1]), [command]);
        Assert.Equal(RequestResult.Done, result);
        return answers![0];
    }

    private async Task Replace(int node)
    {
        var lost = _cluster.Id(node);
        _cluster.Crash(node, CrashKind.Reset);
        var successor = _cluster.Add();
        await _world.Delay(10 * Second);
        await Commit(new RingCommands.StageReplace(lost, _cluster.Id(successor)), lost);
    }

    private async Task Commit(object change, NodeId lost)
    {
        await _cluster.Node(0)!.RingOwner.Ask(change, Timeout.InfiniteTimeSpan);
        await _cluster.CommitStaged(0, ring => ring.IsChanging || !ring.Contains(lost));
        await _cluster.Settled();
    }

    private void Repair()
    {
        foreach (var node in Running)
            _cluster.Node(node)!.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance, ActorRefs.NoSender);
    }

    private async Task UntilStored(int states)
    {
        for (var repairs = 0; repairs < 8 && Stored() != states; repairs++)
        {
            await _world.Delay(10 * Second);
            Repair();
            await _world.Delay(10 * Second);
        }
        Assert.Equal(states, Stored());
    }

    /// <summary>Counts the states on the disks of all running nodes.</summary>
    private int Stored()
    {
        var states = 0;
        foreach (var node in Running)
        {
            foreach (var partition in _cluster.Ring(node)!.Partitions)
            {
                var options = new IterateOptions { Prefix = DataKeys.States(partition) };
                using var records = _cluster.Node(node)!.Disk.Store.NewIterator(options);
                for (records.SeekToFirst(); records.Valid; records.Next()) states++;
            }
        }
        return states;
    }
}
