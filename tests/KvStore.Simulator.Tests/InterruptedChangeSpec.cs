using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>
/// A node fails permanently during a ring change under load. The operator does what kv advises, and the change ends.
/// </summary>
public sealed class InterruptedChangeSpec
{
    private const int Keys = 40;

    /// <summary>The node that leaves, or that is lost before the change.</summary>
    private const int Subject = 2;

    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(3);
    private static readonly Dictionary<string, int> Founders =
        new() { ["join"] = 3, ["leave"] = 4, ["remove"] = 5, ["replace"] = 3 };

    private ulong _requests;

    /// <summary>The long run has every kind of change, phase and node. The usual run has one case for each role.</summary>
    public static IEnumerable<object[]> Cases
    {
        get
        {
            if (!LongForm.IsOn)
            {
                return new TheoryData<string, MovePhase, int>
                {
                    { "join", MovePhase.Done, 3 }, { "join", MovePhase.WriteBothReadOld, 0 },
                    { "leave", MovePhase.WriteBothReadNew, 1 }, { "replace", MovePhase.Done, 3 },
                    { "remove", MovePhase.WriteBothReadOld, 3 }, { "join", MovePhase.Waiting, 0 },
                    { "replace", MovePhase.WriteBothReadNew, 1 },
                };
            }
            var cases = new TheoryData<string, MovePhase, int>();
            foreach (var (kind, founders) in Founders)
                foreach (var phase in Enum.GetValues<MovePhase>().Where(phase => phase != MovePhase.None))
                    foreach (var victim in Enumerable.Range(0, Math.Max(founders, 4)))
                        if (victim != Subject || kind is "join" or "leave") cases.Add(kind, phase, victim);
            return cases;
        }
    }

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Cases))]
    internal void The_change_ends_without_the_node_and_keeps_the_data(string kind, MovePhase phase, int victim) =>
        Run(kind, (ulong)((int)phase * 10 + victim), async (world, cluster) =>
        {
            var via = victim == 0 ? 1 : 0;
            var clients = new Clients(world, cluster, clients: 2, keys: 4);
            var strong = new RegisterClients(world, cluster, clients: 2, keys: 4);
            await strong.Run(4);
            await Stage(world, cluster, kind);
            var load = Task.WhenAll(clients.Run(40), strong.Run(30));
            var commit = cluster.CommitStaged(0, ring => ring.IsChanging);
            while (cluster.Ring(via)?.Phases.Contains(phase) != true) await world.Delay(TimeSpan.FromMilliseconds(1));
            if (victim != 0) await commit;
            var lost = IdOf(victim);
            cluster.Crash(victim, CrashKind.Silent);
            await world.Delay(TimeSpan.FromSeconds(20));

            var isAtRisk = await Remove(cluster, via, lost);
            await world.Delay(TimeSpan.FromSeconds(1));
            await Task.WhenAll(cluster.Settled(), load);

            Assert.False(cluster.Ring(via)!.Contains(lost));
            await AssertKeys(cluster, via);
            Assert.False(isAtRisk && (kind is "join" or "leave"), "the loss of one node puts no write at risk");
            if (isAtRisk) return;
            await clients.ReadEverything();
            await strong.ReadEverything();
            Assert.Empty(HistoryChecker.Check(clients.History, TimeSpan.Zero));
            Assert.Empty(RegisterChecker.Check(strong.History));
            Assert.NotNull(strong.History[^1].Value);
        });

    [Fact]
    public void A_source_that_lost_its_data_does_not_wait_to_compare_with_a_lost_node() =>
        Run("leave", seed: 1, async (world, cluster) =>
        {
            cluster.Crash(Subject, CrashKind.Silent);
            cluster.Crash(1, CrashKind.Reset);
            cluster.Empty(1);
            await cluster.Start(1);
            await world.Delay(TimeSpan.FromSeconds(20));

            await Remove(cluster, via: 0, IdOf(Subject));
            await world.Delay(TimeSpan.FromSeconds(1));
            await cluster.Settled();

            await AssertKeys(cluster, via: 0);
        });

    private static NodeId IdOf(int node) => new((ulong)(node + 1) << 56, 0);

    private static BucketKey KeyOf(int number) => new(BucketName.Default, Key.Of($"stored-{number}"));

    private static Task<T> Ask<T>(SimulatedCluster cluster, int via, object command) =>
        cluster.Node(via)!.RingOwner.Ask<T>(command, Timeout.InfiniteTimeSpan);

    private static async Task Do(SimulatedCluster cluster, int via, object command)
    {
        var answer = await Ask<RingCommands.Answered>(cluster, via, command);
        Assert.True(answer.Outcome == RingCommands.Outcome.Done, $"{command}: {answer.Message}");
    }

    private static async Task Stage(World world, SimulatedCluster cluster, string kind)
    {
        if (kind is "remove" or "replace") cluster.Crash(Subject, CrashKind.Reset);
        if (kind is "join" or "replace") cluster.Add();
        await world.Delay(TimeSpan.FromSeconds(8));
        if (kind == "leave") await cluster.StageLeave(via: 0, Subject);
        if (kind == "remove") await Do(cluster, 0, new RingCommands.Stage(new RingChange.Remove(IdOf(Subject))));
        if (kind != "replace") return;
        // Each lost handshake delays the join request by four seconds.
        while ((await Ask<RingCommands.RingStatus>(cluster, 0, RingCommands.GetStatus.Instance)).Staged.IsEmpty)
            await world.Delay(TimeSpan.FromSeconds(1));
        await Do(cluster, 0, new RingCommands.StageReplace(IdOf(Subject), IdOf(3)));
    }

    /// <summary>Runs kv remove, kv plan and kv commit, and follows their advice. Returns whether writes were at risk.</summary>
    private static async Task<bool> Remove(SimulatedCluster cluster, int via, NodeId lost)
    {
        var ring = cluster.Ring(via)!;
        if (!ring.Contains(lost)) return false; // a leaving node that had handed over everything
        if (ring.IsChanging)
            Assert.Contains(
                $"kv remove {lost.Short()}", StalledChange.Advice(ring, cluster.Node(via)!.IsReachable),
                StringComparison.Ordinal);
        await Do(cluster, via, new RingCommands.Stage(new RingChange.Remove(lost)));
        var planned = await Ask<RingCommands.Planned>(cluster, via, RingCommands.Plan.Instance);
        await Do(cluster, via, new RingCommands.Commit(AcceptRisk: planned.Value!.IsAtRisk));
        return planned.Value.IsAtRisk;
    }

    private void Run(string kind, ulong seed, Func<World, SimulatedCluster, Task> scenario)
    {
        var create = new BucketChange.Create(RegisterClients.Bucket, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false));
        Assert.Null(BucketCatalogue.New(Quorum.Create(3, 2, 2, sloppy: false))
            .Apply(create, RingEpoch.First, replicas: 3, out var buckets));
        using var world = new World(SimulationOptions.Draw(seed, $"interrupted {kind}") with { MaxSteps = 5_000_000 });
        var cluster = new SimulatedCluster(world, Founders[kind], buckets: buckets);
        world.Run(async () =>
        {
            using var thrown = new BugExceptionMonitor();
            await cluster.StartAll();
            await cluster.Connected();
            for (var key = 0; key < Keys; key++) await Write(cluster, key);
            await world.Delay(TimeSpan.FromSeconds(1));
            var run = scenario(world, cluster);
            await Task.WhenAny(run, world.Delay(TimeSpan.FromMinutes(4)));
            Assert.Null(thrown.First);
            Assert.True(run.IsCompleted, $"the change has not ended: it waits for {cluster.Waits}");
            await run;
        });
    }

    private async Task Write(SimulatedCluster cluster, int key)
    {
        var put = new ClientProtocol.Put(new RequestId(9, ++_requests), KeyOf(key), Encoding.UTF8.GetBytes($"v{key}"), Budget);
        var answer = await cluster.Coordinator(0)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.PutDone>(answer).Result);
    }

    /// <summary>These keys had three copies before the change, so they survive the loss of two nodes.</summary>
    private async Task AssertKeys(SimulatedCluster cluster, int via)
    {
        for (var key = 0; key < Keys; key++)
        {
            var get = new ClientProtocol.Get(new RequestId(9, ++_requests), KeyOf(key), Budget);
            var read = Assert.IsType<ClientProtocol.GetDone>(
                await cluster.Coordinator(via)!.Ask<IWireMessage>(get, Timeout.InfiniteTimeSpan));
            Assert.Equal((key, GetResult.Done, false), (key, read.Result, read.State.IsEmpty));
        }
    }
}
