using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>With manual membership, a plan warns of a receiver that lacks the space, and can still be committed.</summary>
public sealed class PlanSpaceSpec
{
    private const int Keys = 40, ValueBytes = 100_000;

    /// <summary>Long enough for every node to measure its disk and to gossip the result.</summary>
    private static readonly TimeSpan Reported = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData("leave")]
    [InlineData("remove")]
    [InlineData("join")]
    [InlineData("replace")]
    [Trait("Run", "Release")]
    public void A_plan_names_the_receiver_whose_disk_is_too_small(string change)
    {
        using var world = new World(new SimulationOptions());
        var cluster = new SimulatedCluster(world, nodes: 4);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            await Fill(cluster);
            var receiver = change is "join" or "replace" ? cluster.Add() : 0;
            if (change is "remove" or "replace") cluster.Crash(3, CrashKind.Reset);
            await world.Delay(Reported);
            if (CommandOf(change, cluster) is { } command) await Do(cluster, command);
            Assert.Empty(await SpaceWarnings(cluster));

            var files = cluster.Files(receiver);
            files.CapacityBytes -= files.FreeBytes("/data") - (1 << 20);
            await world.Delay(Reported);

            var warning = Assert.Single(await SpaceWarnings(cluster));
            Assert.StartsWith($"Node {cluster.Id(receiver).Short()} would receive about ", warning, StringComparison.Ordinal);
            await Do(cluster, new RingCommands.Commit(AcceptRisk: false));
        });
    }

    /// <summary>A joining node stages its own join.</summary>
    private static object? CommandOf(string change, SimulatedCluster cluster) => change switch
    {
        "leave" => new RingCommands.Stage(new RingChange.Leave(cluster.Id(3))),
        "remove" => new RingCommands.Stage(new RingChange.Remove(cluster.Id(3))),
        "replace" => new RingCommands.StageReplace(cluster.Id(3), cluster.Id(4)),
        _ => null,
    };

    private static async Task Fill(SimulatedCluster cluster)
    {
        var random = new Random(1);
        for (var key = 1ul; key <= Keys; key++)
        {
            var value = new byte[ValueBytes];
            random.NextBytes(value);
            var put = new ClientProtocol.Put(
                new RequestId(9, key), new BucketKey(BucketName.Default, Key.Of($"k{key}")), value, TimeSpan.FromSeconds(3));
            await cluster.Coordinator(0)!.Ask(put, Timeout.InfiniteTimeSpan);
        }
    }

    private static async Task Do(SimulatedCluster cluster, object command)
    {
        var answer = await cluster.Node(0)!.RingOwner.Ask<RingCommands.Answered>(command, Timeout.InfiniteTimeSpan);
        Assert.Equal(RingCommands.Outcome.Done, answer.Outcome);
    }

    private static async Task<string[]> SpaceWarnings(SimulatedCluster cluster)
    {
        var owner = cluster.Node(0)!.RingOwner;
        var planned = await owner.Ask<RingCommands.Planned>(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);
        return [.. planned.Value!.Warnings.Where(warning => warning.Contains("MiB free", StringComparison.Ordinal))];
    }
}
