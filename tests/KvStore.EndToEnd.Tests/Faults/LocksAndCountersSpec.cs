using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Locks and counters of real clients in three node processes, which are restarted and killed.</summary>
[Trait("Part", "faults")]
public sealed class LocksAndCountersSpec(LocksAndCountersSpec.Cluster cluster, ITestOutputHelper output)
    : IClassFixture<LocksAndCountersSpec.Cluster>
{
    private const string Strong = "strong";
    private const int Clients = 8;
    private static readonly string[] Modes = ["version", "lock-take", "redlock"];
    private static readonly string[] Buckets = ["default", Strong];
    private static readonly TimeSpan Wanted = TimeSpan.FromSeconds(TestLength.Of(0, 60));
    private static readonly int Kills = TestLength.Of(1, 3);
    private static readonly int Steps = TestLength.Of(40, 1_000);

    private NodeGroup Group => cluster.Group;

    [Fact]
    public async Task A_lock_that_eight_processes_want_while_nodes_are_killed_never_has_two_holders()
    {
        await using var contenders = new LockContenders(
            Enumerable.Range(0, Clients).Select(client => Group[client % 3 + 1].Ports.Resp), Modes);
        try
        {
            await contenders.UntilPrinted("version", "began", Clients);
            await Go();
            // The long run kills every node, so each lock loses its leader.
            for (var kills = 0;
                kills < Kills || contenders.Holds("version") is var holds && holds[^1].From - holds[0].From < Wanted; kills++)
            {
                await Group[kills % 3 + 1].Kill();
                await Task.WhenAll(Go(), Group.Restart(kills % 3 + 1));
            }
            await contenders.UntilPrinted("version", "kept");
            foreach (var mode in Modes[1..]) await contenders.UntilPrinted(mode, "extended");
            await Go();
        }
        finally
        {
            output.WriteLine(contenders.Errors);
        }

        foreach (var mode in Modes)
        {
            var holds = contenders.Holds(mode);
            output.WriteLine($"{mode}: held {holds.Count} times in {(holds[^1].From - holds[0].From).TotalSeconds:F0} s");
            Assert.All(
                holds.Zip(holds.Skip(1)), pair => Assert.True(pair.First.Until <= pair.Second.From, $"{mode} had two holders"));
        }

        Task Go() =>
            Task.WhenAll(Modes.Select(mode => contenders.UntilPrinted(mode, "released", contenders.Count(mode, "released") + 1)));
    }

    [Fact]
    public Task No_acknowledged_increment_is_lost_or_counted_twice_while_a_node_restarts_in_order() =>
        CountThrough("restart", async node => Assert.Equal(0, await node.Stop()));

    [Fact]
    public Task No_acknowledged_increment_is_lost_or_counted_twice_while_a_node_is_killed() =>
        CountThrough("kill", node => node.Kill());

    private async Task CountThrough(string name, Func<RealNode, Task> end)
    {
        await Group.UntilConnected();
        int[] ports = [.. Enumerable.Range(0, Clients).Select(client => Group[client % 2 + 1].Ports.Resp)];
        var counting = Buckets.Select(bucket => new CountingClients(ports, bucket, name)).ToList();
        await Go();
        await end(Group[3]);
        await Go();
        await Group.Restart(3);
        await Group.UntilConnected();
        await Go();
        var counted = await Task.WhenAll(counting.Select(clients => clients.StopAndCheck()));
        foreach (var (bucket, (steps, errors)) in Buckets.Zip(counted))
            output.WriteLine($"{bucket}: {steps} steps, {errors.Count} errors {string.Join(" | ", errors.Distinct())}");

        Task Go() => Task.WhenAll(counting.Select(clients => clients.Go(Steps)));
    }

    /// <summary>A cluster whose connections start in a strong bucket, as lock libraries require.</summary>
    public sealed class Cluster : IAsyncLifetime
    {
        internal NodeGroup Group { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Group = await NodeGroup.Up(
                nodes: 3, TestPorts.OffsetOf(nameof(LocksAndCountersSpec)), $"kv-store.listeners.resp.bucket = {Strong}");
            await Group[1].Api.Put($"buckets/{Strong}?policy=strong");
            foreach (var node in Group.Nodes)
            {
                using var connection = await RespClient.Connect(node.Ports.Resp);
                await Waiting.Until(
                    async () => (await connection.Ask("SET", "ready", "yes", "PX", "1")).Error is null,
                    "strong keys can expire at every node");
            }
        }

        public async Task DisposeAsync() => await Group.DisposeAsync();
    }
}
