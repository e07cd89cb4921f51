using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Wire;
using static KvStore.Simulator.CrossPartitionSession;
using static KvStore.Simulator.Tests.Redis.RedisScript;
using static KvStore.Simulator.Tests.Redis.StaleLeader;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Tests that a plain write or delete replaces the acknowledged writes that its leader, A, has missed.</summary>
public sealed class OverwriteSpec
{
    private ulong _sessions;

    [Fact]
    public void An_overwrite_replaces_what_its_leader_has_missed() => Run(
        nodes: 3,
        async (world, cluster) =>
        {
            var (client, keys) = await Elect(cluster, 16);

            foreach (var key in keys[..4]) await Plant(cluster, key, "old", B, C);
            await ExpectReplaced(cluster, client, keys[..4]);

            // B is the only other primary that has the writes, and C does not reply in time.
            foreach (var key in keys[4..8]) await Plant(cluster, key, "old", B, C);
            cluster.Nodes.Machine(C).SyncDelay = 2 * Second;
            for (var i = 0; i < 10; i++)
            {
                await client.Expect($"SET {keys[15]} {i}", "+OK");
                await world.Delay(Second / 10);
            }
            await ExpectReplaced(cluster, client, keys[4..8]);

            foreach (var key in keys[8..12]) await Plant(cluster, key, "old", B);
            cluster.Nodes.Crash(C, CrashKind.Reset);
            await world.Delay(Second);
            await ExpectReplaced(cluster, client, keys[8..12]);
        });

    [Fact]
    public void An_overwrite_takes_one_round_trip_while_its_leader_is_current() => Run(async (world, cluster) =>
    {
        var (client, keys) = await Elect(cluster, 1);
        await client.Expect($"SET {keys[0]} old", "+OK");
        await world.Delay(Second);

        await ExpectOneRoundTrip();
        cluster.Nodes.Crash(C, CrashKind.Reset);
        await world.Delay(5 * Second);
        await ExpectOneRoundTrip();

        async Task ExpectOneRoundTrip()
        {
            world.Network.ExtraDelay = Second / 50;
            var limit = await world.Time(client.Ask("PING")) + (3 * world.Network.ExtraDelay);
            Assert.InRange(await world.Time(client.Expect($"SET {keys[0]} new", "+OK")), TimeSpan.Zero, limit);
            world.Network.ExtraDelay = TimeSpan.Zero;
        }
    });

    [Fact]
    public void An_overwrite_replaces_the_collections_and_counters_that_its_leader_has_missed() => Run(async (_, cluster) =>
    {
        var (client, keys) = await Elect(cluster, 3);
        await PlantStale(cluster, keys[0], key => $"HSET {key} f 1", key => $"HSET {key} g 2");
        await PlantStale(cluster, keys[1], key => $"INCR {key}", key => $"INCRBY {key} 40");
        await PlantStale(cluster, keys[2], key => $"HSET {key} f 1", key => $"SET {key} text");

        Assert.True(IsDone(await Send(cluster, PutOf(keys[0], value: null) with { ReplacesObjects = true })));
        await client.Expect($"EXISTS {keys[0]}", ":0");
        await client.Expect($"SET {keys[1]} 5", "+OK");
        await client.Expect($"INCR {keys[1]}", ":6");

        // The type that counts is the acknowledged one, not that of the leader's copy.
        Assert.True(IsDone(await Send(cluster, PutOf(keys[2], "new"u8.ToArray()) with { ReplacesObjects = false })));
        await client.Expect($"GET {keys[2]}", "$new");
    });

    [Fact]
    public void A_write_with_a_context_does_not_let_a_concurrent_overwrite_skip_its_check() => Run(async (world, cluster) =>
    {
        var (_, keys) = await Elect(cluster, 1);
        await Plant(cluster, keys[0], "old", B, C);

        // The first write locks the key, so that the others wait for it together.
        var sibling = PutOf(keys[0], "first"u8.ToArray()) with { Mode = WriteMode.WithContext };
        var replies = await Task.WhenAll(
            Send(cluster, sibling), Send(cluster, sibling with { Request = NextId() }), Send(cluster, PutOf(keys[0], null)));

        Assert.All(replies, reply => Assert.True(IsDone(reply)));
        await world.Delay(Second / 10);
        Assert.False((await CopyOn(cluster, B, keys[0])).Contains(Planted));
    });

    [Fact]
    public void The_expiry_of_the_later_of_two_concurrent_values_does_not_reveal_the_earlier() => Run(async (world, cluster) =>
    {
        var (client, keys) = await Elect(cluster, 5);
        foreach (var key in keys)
        {
            await client.Expect($"SET {key} later PX 500", "+OK");
            await Plant(cluster, key, "earlier", A, B, C);
            await client.Expect($"GET {key}", "$later");
        }
        await client.Expect($"WATCH {keys[3]}", "+OK");
        await world.Delay(Second);

        client.Send("MULTI", $"SET {keys[3]} new", "EXEC");
        Assert.True((await client.Receive(3))[^1].IsNull);
        await client.Expect($"GET {keys[0]}", "_");
        await client.Expect($"APPEND {keys[0]} new", ":3");

        // Other clients still see the earlier value as a sibling, until it is deleted.
        await client.Expect($"DEL {keys[1]}", ":0");
        await client.Expect($"GETDEL {keys[2]}", "_");
        await client.Expect($"EVAL return(redis.call('DEL',KEYS[1])) 2 {keys[4]} elsewhere", ":0");
        await world.Delay(Second / 10);
        foreach (var key in keys[1..3].Append(keys[4])) Assert.False((await CopyOn(cluster, B, key)).Contains(Planted));
    });

    /// <summary>A reader whose clock is behind would otherwise see the value after an acknowledged delete.</summary>
    [Fact]
    public void A_delete_also_removes_a_value_that_has_expired() => Run(async (world, cluster) =>
    {
        var (client, keys) = await Elect(cluster, 5);
        foreach (var key in keys[..3]) await client.Expect($"SET {key} brief PX 100", "+OK");
        await client.Expect($"HSET {keys[3]} field brief", ":1");
        await client.Expect($"PEXPIRE {keys[3]} 100", ":1");
        await world.Delay(Second / 5);

        await client.Expect($"DEL {keys[0]}", ":0");
        await client.Expect($"GETDEL {keys[1]}", "_");
        await client.Expect($"EVAL return(redis.call('DEL',KEYS[1])) 2 {keys[2]} elsewhere", ":0");
        await client.Expect($"UNLINK {keys[3]}", ":0");
        client.Send("MULTI", $"SET {keys[4]} brief PXAT 1000", $"DEL {keys[4]}", "EXEC");
        await client.Receive(4);
        await world.Delay(Second / 10);

        foreach (var key in keys)
            Assert.Empty(SiblingView.Shown(await CopyOn(cluster, B, key), ConflictPolicy.Siblings, wallMilliseconds: 1));
    });

    private static bool IsDone(IWireMessage reply) => reply is ClientProtocol.PutDone { Result: RequestResult.Done };

    private static Task<IWireMessage> Send(RedisCluster cluster, ClientProtocol.Put put) =>
        cluster.Nodes.Coordinator(A)!.Ask<IWireMessage>(put, Timeout.InfiniteTimeSpan);

    private async Task ExpectReplaced(RedisCluster cluster, RedisConnection client, string[] keys)
    {
        await client.Expect($"SET {keys[0]} new", "+OK");
        await client.Expect($"SET {keys[1]} new PX 10", "+OK");
        Assert.True(IsDone(await Send(cluster, PutOf(keys[2], value: null))));
        client.Send($"SET {keys[3]} first", $"SET {keys[3]} second");
        await client.Receive(2);
        await cluster.World.Delay(Second / 10);

        foreach (var key in keys)
        {
            var version = Assert.Single((await CopyOn(cluster, B, key)).Siblings.ToArray());
            Assert.NotEqual(Planted, version.Dot);
        }
    }

    private ClientProtocol.Put PutOf(string key, byte[]? value) =>
        new(NextId(), KeyOf(key), value is null ? default(ReadOnlyMemory<byte>?) : value, 5 * Second);

    private RequestId NextId() => new(++_sessions, 1);
}
