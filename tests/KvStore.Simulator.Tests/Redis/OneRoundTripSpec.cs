using static KvStore.Simulator.Tests.Redis.RedisScript;
using static KvStore.Simulator.Tests.Redis.StaleLeader;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Tests the commands that leader A runs without a quorum read, while the primaries' copies differ.</summary>
public sealed class OneRoundTripSpec
{
    [Fact]
    public void A_command_takes_one_round_trip_and_misses_no_acknowledged_write() => Run(async (world, cluster) =>
    {
        var (client, keys) = await Elect(cluster, 10);

        // Both others refuse, or there is no change that they could check.
        foreach (var key in keys[..4]) await Plant(cluster, key, "41", B, C);
        await client.Expect($"INCR {keys[0]}", ":42");
        await client.Expect($"GET {keys[0]}", "$42");
        await client.Expect($"SET {keys[1]} mine NX", "_");
        await client.Expect($"GET {keys[1]}", "$41");
        await client.Expect($"GETDEL {keys[2]}", "$41");
        await client.Expect($"MSETNX {keys[3]} 1 {keys[3]}-new 2", ":0");
        await client.Expect($"GET {keys[3]}-new", "_");

        await PlantStale(cluster, keys[9], key => $"HSET {key} f 1", key => $"HSET {key} f 41");
        await client.Expect($"HINCRBY {keys[9]} f 1", ":42");
        await client.Expect($"HGET {keys[9]} f", "$42");
        await PlantStale(cluster, keys[8], key => $"RPUSH {key} a b c", key => $"LPOP {key}");
        await client.Expect($"LPOP {keys[8]}", "$b");
        await client.Expect($"LLEN {keys[8]}", ":1");

        // C refuses because of a write that was never acknowledged.
        await Plant(cluster, keys[4], "41", C);
        await client.Expect($"INCR {keys[4]}", ":1");
        await world.Delay(Second / 10);
        var atB = await CopyOn(cluster, B, keys[4]);
        var atC = await CopyOn(cluster, C, keys[4]);
        Assert.False(atB.Context.Covers(Planted));
        Assert.True(atC.Context.Covers(atB.Context));

        world.Network.ExtraDelay = Second / 20;
        var limit = await world.Time(client.Ask("PING")) + (3 * world.Network.ExtraDelay);
        Assert.True(await world.Time(client.Expect($"HSET {keys[5]} f v", ":1")) < limit);
        Assert.True(await world.Time(client.Expect($"LPOP {keys[6]}", "_")) < limit);
        world.Network.ExtraDelay = TimeSpan.Zero;

        // C lags, and B hangs.
        await Plant(cluster, keys[7], "41", A, B);
        world.Network.CutOneWay(cluster.Nodes.Machine(A), [cluster.Nodes.Machine(B)]);
        await client.Expect($"INCR {keys[7]}", ":42");
    });

    [Fact]
    public void A_command_that_a_silent_primary_has_accepted_does_not_run_again() => Run(async (world, cluster) =>
    {
        var (client, keys) = await Elect(cluster, 1);
        await Plant(cluster, keys[0], "x", C);
        world.Network.CutOneWay(cluster.Nodes.Machine(B), [cluster.Nodes.Machine(A)]);

        var reply = $"{await client.Ask($"APPEND {keys[0]} a")}";

        Assert.True(reply == ":1" || reply.Contains("UNKNOWN", StringComparison.Ordinal), reply);
        foreach (var node in (int[])[A, B, C])
            Assert.All((await CopyOn(cluster, node, keys[0])).Siblings.ToArray(), held => Assert.Equal(1, held.Value.Length));
    });
}
