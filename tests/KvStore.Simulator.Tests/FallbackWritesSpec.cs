using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Two nodes of six are cut off, and acknowledge writes through their sloppy quorum. Their hints are delivered slowly, so that
/// a change of the members could overtake them.
/// </summary>
[Trait("Run", "Release")]
public sealed class FallbackWritesSpec
{
    private const int Keys = 100, First = 4, Second = 5;
    private const string SlowHints = "kv-store.hints { start-rate = 500 b, min-rate = 500 b, max-rate = 500 b }\n";
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);

    private ulong _requests;

    [Fact]
    public void Leaving_nodes_deliver_their_hints_before_they_stop() => Run("", async (world, cluster) =>
    {
        cluster.HealAll();
        await cluster.Connected();
        await cluster.StageLeave(via: 0, First);
        await cluster.StageLeave(via: 0, Second);
        var stopped = cluster.Node(First)!.Stopped;
        await cluster.CommitStaged(0, ring => ring.IsChanging);
        while (cluster.Ring(0)!.IsChanging) await world.Delay(TimeSpan.FromSeconds(1));

        await AssertKeys(cluster, Enumerable.Range(0, Keys));
        Assert.Contains("has handed over its data", await stopped, StringComparison.Ordinal);
    });

    [Fact]
    public void A_node_is_removed_only_when_the_other_holder_of_its_writes_has_delivered_them() =>
        Run(MembershipScenarios.Settings, async (world, cluster) =>
        {
            var ownKeys = Enumerable.Range(0, Keys)
                .Where(key => cluster.Ring(0)!.PreferenceList(KeyOf(key), 3).IsPrimary(cluster.Id(First))).ToList();
            cluster.Crash(First, CrashKind.Reset);
            await world.Delay(MembershipScenarios.RemoveAfter);
            cluster.HealAll();
            await new Unattended(world, cluster).UntilSafe(members: 5);
            cluster.Crash(Second, CrashKind.Reset);
            await world.Delay(TimeSpan.FromSeconds(5));

            await AssertKeys(cluster, ownKeys);
        });

    [Fact]
    public void Removing_one_of_them_by_hand_is_a_risk_and_its_log_claims_no_handover() => Run("", async (world, cluster) =>
    {
        var owner = cluster.Node(0)!.RingOwner;
        var stopped = cluster.Node(First)!.Stopped;
        await owner.Ask(new RingCommands.Stage(new RingChange.Remove(cluster.Id(First))), Timeout.InfiniteTimeSpan);
        await owner.Ask(RingCommands.Plan.Instance, Timeout.InfiniteTimeSpan);

        var answer = await owner.Ask<RingCommands.Answered>(new RingCommands.Commit(AcceptRisk: false), Timeout.InfiniteTimeSpan);

        Assert.Contains("--accept-risk", answer.Message, StringComparison.Ordinal);
        await cluster.CommitStaged(0, ring => ring.IsChanging, acceptsRisk: true);
        await world.Delay(TimeSpan.FromSeconds(1));
        cluster.HealAll();
        Assert.Contains("may have writes that the cluster lacks", await stopped, StringComparison.Ordinal);
    });

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"k{number}"));

    private static bool IsSplitNoticed(SimulatedCluster cluster) => Enumerable.Range(0, First).All(node =>
        new[] { First, Second }.All(
            other => !cluster.Node(node)!.IsReachable(cluster.Id(other)) && !cluster.Node(other)!.IsReachable(cluster.Id(node))));

    private void Run(string settings, Func<World, SimulatedCluster, Task> script)
    {
        using var world = new World(new SimulationOptions { MaxSteps = 5_000_000 });
        var cluster = new SimulatedCluster(world, nodes: 6, SlowHints + settings);
        world.Run(async () =>
        {
            await cluster.StartAll();
            await Task.WhenAll(cluster.Connected(), world.Delay(TimeSpan.FromSeconds(3)));
            cluster.Split([First, Second]);
            while (!IsSplitNoticed(cluster)) await world.Delay(TimeSpan.FromMilliseconds(100));
            // All values together exceed the simulator's tiny memtable, and a replica refuses writes while its disk is behind.
            foreach (var some in Enumerable.Range(0, Keys).Chunk(10)) await Task.WhenAll(some.Select(key => Write(cluster, key)));
            await script(world, cluster);
        });
    }

    private async Task Write(SimulatedCluster cluster, int key)
    {
        var put = new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key), new byte[1000], Budget);
        var answer = await cluster.Coordinator(First)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(answer).Result);
    }

    private async Task AssertKeys(SimulatedCluster cluster, IEnumerable<int> keys)
    {
        var missing = new List<int>();
        foreach (var key in keys)
        {
            var get = new ClientProtocol.Get(new RequestId(9, ++_requests), KeyOf(key), Budget);
            var answer = await cluster.Coordinator(0)!.Ask<IWireMessage>(get, Timeout.InfiniteTimeSpan);
            if (Assert.IsType<ClientProtocol.GetDone>(answer).State.IsEmpty) missing.Add(key);
        }
        Assert.Empty(missing);
    }
}
