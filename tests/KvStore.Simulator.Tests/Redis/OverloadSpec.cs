using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Node.Overload;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Scenarios;
using KvStore.TestSupport.InProcess;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

public sealed class OverloadSpec
{
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(null)]
    [InlineData("hanging syncs")]
    public void A_flood_fails_no_write_and_does_not_starve_a_single_client(string? sickness) => Run(async (world, cluster) =>
    {
        var nodes = Enumerable.Range(0, 3).Select(node => cluster.Nodes.Node(node)!).ToList();
        var single = await cluster.Connect(0);
        for (var node = 0; node < 3; node++) cluster.Nodes.Machine(node).SyncDelay = Second / 100;
        await Pipeline();
        var elections = nodes.Sum(node => node.Requests.Elections);
        if (sickness is not null) _ = Sickness.Named(sickness).Inflict(world, cluster.Nodes, 2, 60 * Second);

        var flood = Task.WhenAll(Enumerable.Range(0, 90).Select(_ => Pipeline()));
        var longest = sickness is null ? Second / 10 : Second;
        var waiting = 0;
        for (; !flood.IsCompleted; waiting = Math.Max(waiting, GateOf(cluster).Waiting))
            Assert.InRange(await world.Time(single.Expect("SET key0 1", "+OK")), default, longest);
        await flood;

        Assert.NotEqual(0, waiting);
        Assert.InRange(GateOf(cluster).Limit, AdmissionLimit.Floor, int.MaxValue);
        if (sickness is null) Assert.Equal(elections, nodes.Sum(node => node.Requests.Elections));

        async Task Pipeline()
        {
            var connection = await cluster.Connect(0);
            connection.Send(Enumerable.Range(0, 128).Select(key => $"SET key{key} 1"));
            Assert.Equal(["+OK"], (await connection.Receive(128)).Select(reply => $"{reply}").Distinct());
        }
    });

    [Fact]
    [Trait("Run", "Release")]
    public void Blocked_and_queued_commands_hold_no_admission() => Run(async (world, cluster) =>
    {
        var clients = await Task.WhenAll(Enumerable.Range(0, AdmissionLimit.Initial + 50).Select(_ => cluster.Connect(0)));
        foreach (var worker in clients[2..]) worker.Send("BLPOP jobs 0");
        clients[0].Send(["MULTI", .. Enumerable.Repeat("INCR n", 300)]);
        await world.Delay(Second / 10);

        Assert.Equal((0, 0), (GateOf(cluster).Load, GateOf(cluster).Waiting));
        Assert.InRange(await world.Time(clients[1].Expect("LPUSH jobs a", ":1")), default, Second / 20);
    });

    [Fact]
    public void Commands_wait_for_a_turn_but_never_start_late_or_for_a_worker_that_has_left() => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0);
        var worker = await cluster.Connect(0);
        var other = await cluster.Connect(1);
        await other.Expect("LPUSH jobs a", ":1");
        using (new FullGate(GateOf(cluster)))
        {
            await client.Expect("PING", "+PONG");
            var late = client.Ask("SET k 1");
            Assert.InRange(await world.Time(late), 5 * Second, 5.2 * Second);
            Assert.StartsWith("-BUSY this node is overloaded", $"{await late}", StringComparison.Ordinal);
            await other.Expect("SET k 2", "+OK");

            client.Send("GET k");
            worker.Send("BLPOP jobs 0");
            await world.Delay(Second);
            worker.Close();
            await world.Delay(Second / 10);
        }

        Assert.Equal(("$2", RedisReply.Closed), (await client.Next(), await worker.Receive()));
        await other.Expect("LLEN jobs", ":1");
    });

    /// <summary>The writes enter at the first node, and the second leads them. The third falls behind.</summary>
    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default, "one link lost", 1)]
    [InlineData(RedisCluster.Strong, "hanging syncs", 2)]
    public void A_lagging_replica_of_another_leader_slows_the_origin_until_it_is_slow(string bucket, string fault, int at) =>
        Run(async (world, cluster) =>
        {
            var ring = cluster.Nodes.Ring(0)!;
            var name = BucketName.Create(bucket);
            var leader = cluster.Nodes.Node(1)!.Settings.Id;
            var commands = Enumerable.Range(0, 1000)
                .Where(i => ring.PreferenceList(new BucketKey(name, Key.Of($"{i}")), 3).Primaries[0] == leader)
                .Take(100).Select(i => $"SET {i} 1").ToList();
            var end = world.Delay(Second);
            var load = Task.WhenAll(Enumerable.Range(0, 2).Select(_ => cluster.Repeat(end, bucket, Pipeline, node: 0)));
            await world.Delay(Second / 5);
            _ = Sickness.Named(fault).Inflict(world, cluster.Nodes, at, 60 * Second);

            List<int> limits = [];
            for (; !load.IsCompleted; await world.Delay(Second / 100)) limits.Add(GateOf(cluster).Limit);
            await load;
            Assert.Equal(AdmissionLimit.WhileLagging, limits.Min());
            Assert.InRange(limits[^1], AdmissionLimit.Floor, int.MaxValue);

            async Task Pipeline(RedisConnection connection)
            {
                connection.Send(commands);
                Assert.Equal(["+OK"], (await connection.Receive(commands.Count)).Select(reply => $"{reply}").Distinct());
            }
        });

    private static AdmissionGate GateOf(RedisCluster cluster) => cluster.Nodes.Node(0)!.Admission;
}
