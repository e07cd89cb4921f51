using static KvStore.Simulator.CrossPartitionSession;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Fallbacks take no part in a transaction across partitions.</summary>
public sealed class MinorityTransactionSpec
{
    [Fact]
    public void Without_its_majorities_a_transaction_is_refused_at_once_and_changes_nothing() => Run(
        nodes: 5, async (world, cluster) =>
        {
            var nodes = cluster.Nodes;
            var ring = nodes.Ring(0)!;
            var keys = Array.FindAll(
                KeysApart(ring, "key", 20), key => !ring.PreferenceList(KeyOf(key), 3).IsPrimary(nodes.Id(1)));
            var client = await cluster.Connect(0);
            nodes.Split([0, 1]);
            await world.Delay(15 * Second);

            client.Send("MULTI", $"SET {keys[0]} x", $"SET {keys[1]} x", "EXEC");
            var replies = client.Receive(4);

            Assert.InRange(await world.Time(replies), TimeSpan.Zero, Second / 10);
            Assert.Matches("^-TRYAGAIN .*majority.*nothing was changed", $"{(await replies)[^1]}");
            Assert.Empty(ReservationsLeft.In(nodes));
            nodes.HealAll();
            await nodes.Connected();
            await client.Expect($"EXISTS {keys[0]} {keys[1]}", ":0");
        });
}
