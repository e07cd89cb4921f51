using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Worlds;
using Xunit.Abstractions;

namespace KvStore.Simulator.Tests;

/// <summary>
/// Compares the latency of each kind of request during a ring change with that before. Syncs and round trips are short, so a
/// request that waits for a whole tick of its route exceeds the bound.
/// </summary>
[Trait("Run", "Release")]
public sealed class MoveLatencySpec(ITestOutputHelper output)
{
    private const int Keys = 8;

    private static readonly string[] Kinds = ["read", "write", "command", "strong"];

    [Theory]
    [InlineData("join")]
    [InlineData("leave")]
    [InlineData("replace")]
    public void A_ring_change_fails_no_request_and_delays_none_by_more_than_a_few_round_trips(string change)
    {
        using var world = new World(new SimulationOptions { MaxSteps = 10_000_000 });
        var cluster = new SimulatedCluster(world, change == "join" ? 3 : 4, "", Scenario.Named("strong")!.Buckets);
        var load = new Load(world, cluster);
        var problems = new List<string>();
        world.Run(async () =>
        {
            await cluster.StartAll();
            await cluster.Connected();
            await Stage(world, cluster, change);
            await load.RunUntil(world.Delay(TimeSpan.FromSeconds(0.3)));
            var before = await load.RunUntil(world.Delay(TimeSpan.FromSeconds(0.7)));
            var during = await load.RunUntil(Commit(cluster));
            foreach (var kind in Kinds)
            {
                var usual = before[kind].Max(one => one.Took);
                var worst = during[kind].Max(one => one.Took);
                output.WriteLine($"{kind}: at most {usual.TotalMilliseconds:F1} ms before, {worst.TotalMilliseconds:F1} during");
                problems.AddRange(during[kind].Where(one => !one.IsDone || one.Took >= PartitionRoute.TickInterval)
                    .Select(one => $"{kind}: {one}"));
            }
        });
        Assert.True(problems.Count == 0, string.Join('\n', problems.Take(12)));
    }

    private static async Task Stage(World world, SimulatedCluster cluster, string change)
    {
        var last = cluster.Node(cluster.Count - 1)!.Settings.Id;
        if (change == "replace") cluster.Crash(3, CrashKind.Reset);
        if (change == "leave") await cluster.StageLeave(via: 0, leaver: 3);
        else cluster.Add();
        await world.Delay(TimeSpan.FromSeconds(10));
        if (change != "replace") return;
        var owner = cluster.Node(0)!.RingOwner;
        var status = await owner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Timeout.InfiniteTimeSpan);
        var joining = Assert.IsType<RingChange.Join>(Assert.Single(status.Staged)).Member.Id;
        await owner.Ask(new RingCommands.StageReplace(last, joining), Timeout.InfiniteTimeSpan);
    }

    private static async Task Commit(SimulatedCluster cluster)
    {
        var epoch = cluster.Ring(0)!.Epoch;
        await cluster.CommitStaged(0, ring => ring.Epoch > epoch);
        await cluster.Settled();
    }

    /// <summary>Each key has one client, which pauses less while the key's partition moves, so that it meets each step.</summary>
    private sealed class Load(World world, SimulatedCluster cluster)
    {
        private readonly SingleAttempts _client = new(world, cluster);
        private readonly Dictionary<BucketKey, int> _counts = [];

        public async Task<ILookup<string, SingleAttempts.Attempt>> RunUntil(Task end)
        {
            var results = new List<(string Kind, SingleAttempts.Attempt Attempt)>();
            await Task.WhenAll(Kinds.SelectMany(kind => Enumerable.Range(0, Keys).Select(key => Run(kind, key))).Append(end));
            return results.ToLookup(result => result.Kind, result => result.Attempt);

            async Task Run(string kind, int number)
            {
                var key = SingleAttempts.KeyOf($"{kind}{number}", kind == "strong" ? RegisterClients.Bucket : BucketName.Default);
                while (!end.IsCompleted)
                {
                    results.Add((kind, await Send(kind, world.Random.Next(3), key)));
                    var longest = cluster.Ring(0)!.PreferenceList(key, 3).IsMoving ? 10 : 400;
                    await world.Delay(TimeSpan.FromMilliseconds(1 + world.Random.Next(longest)));
                }
            }
        }

        private async Task<SingleAttempts.Attempt> Send(string kind, int node, BucketKey key)
        {
            if (kind == "read") return await _client.Get(node, key);
            if (kind == "write") return await _client.Set(node, key, "value");
            var attempt = await _client.Run(node, key, "INCR");
            _counts[key] = _counts.GetValueOrDefault(key) + 1;
            Assert.Equal([$"{_counts[key]}"], attempt.Done());
            return attempt;
        }
    }
}
