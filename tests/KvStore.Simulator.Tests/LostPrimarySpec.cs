using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Hints;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Hints for a node that never returns go to the first reachable primary, which may be the node that holds them.
/// </summary>
public sealed class LostPrimarySpec
{
    private const int Keys = 40;
    private const int Lost = 2;
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);

    private ulong _requests;

    /// <summary>
    /// With three nodes, the coordinators hold the hints. With five, fallbacks hold copies, and become their primaries when the
    /// lost node is removed.
    /// </summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(3, true, 1)]
    [InlineData(5, true, 2)]
    [InlineData(5, false, 3)]
    public void No_hint_waits_for_a_node_that_was_replaced_or_removed_and_every_primary_has_what_was_kept(
        int nodes, bool isReplaced, int seed)
    {
        using var world = new World(SimulationOptions.Draw((ulong)seed, "lost owner"));
        var cluster = new SimulatedCluster(world, nodes);
        var before = 0L;
        var after = 0L;
        var copies = 0L;
        world.Run(async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            var lost = cluster.Node(Lost)!.Settings.Id;
            cluster.Crash(Lost, CrashKind.Reset);
            await world.Delay(TimeSpan.FromSeconds(10));
            for (var key = 0; key < Keys; key++) await Write(cluster, key);
            await world.Delay(TimeSpan.FromSeconds(5));
            before = await Hints(cluster);

            object change = isReplaced
                ? new RingCommands.StageReplace(lost, await JoiningNode(world, cluster))
                : new RingCommands.Stage(new RingChange.Remove(lost));
            await cluster.Node(0)!.RingOwner.Ask(change, Timeout.InfiniteTimeSpan);
            await cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.All(member => member.Id != lost));
            await cluster.Settled();
            await world.Delay(TimeSpan.FromSeconds(30));
            after = await Hints(cluster);
            copies = Running(cluster).Sum(node => StoredObjects.KeysOn(cluster.Node(node)!));
        });
        Assert.InRange(before, 1, Keys);
        Assert.Equal((0L, 3L * Keys), (after, copies));
    }

    private static IEnumerable<int> Running(SimulatedCluster cluster) =>
        Enumerable.Range(0, cluster.Count).Where(node => node != Lost);

    private static async Task<NodeId> JoiningNode(World world, SimulatedCluster cluster)
    {
        cluster.Add();
        await world.Delay(TimeSpan.FromSeconds(10));
        var status = await cluster
            .Node(0)!.RingOwner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Timeout.InfiniteTimeSpan);
        return Assert.IsType<RingChange.Join>(Assert.Single(status.Staged)).Member.Id;
    }

    private static async Task<long> Hints(SimulatedCluster cluster)
    {
        var hints = 0L;
        foreach (var node in Running(cluster))
            hints +=
                (await cluster.Node(node)!.Hints.Ask<HintStatus>(HintActor.GetStatus.Instance, Timeout.InfiniteTimeSpan)).Hints;
        return hints;
    }

    private async Task Write(SimulatedCluster cluster, int number)
    {
        var key = new BucketKey(BucketName.Default, Key.Of($"k{number}"));
        var put = new ClientProtocol.Put(new RequestId(9, ++_requests), key, Encoding.UTF8.GetBytes($"v{number}"), Budget);
        var answer = await cluster.Coordinator(0)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(answer).Result);
    }
}
