using KvStore.Simulator.Redis;
using KvStore.Simulator.Users;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>A write with an old context keeps what its client has not seen, even if the key's leader lacks it too.</summary>
public sealed class StaleLeaderContextSpec
{
    private const int Keys = 150;

    [Theory]
    [InlineData("INCRBY # 100", "KV.PUT # x", "KV.GET #", "105 x")]
    [InlineData("INCRBY # 100", "KV.DEL #", "KV.GET #", "105")]
    [InlineData("DEL #,HSET # f 1", "KV.PUT # x", "HGETALL #", "1 f")]
    public void A_node_that_awaits_its_hints_keeps_the_changes_that_it_has_missed(
        string missed, string write, string read, string expected) => Run(3, settings: UserSimulation.SlowHints, script:
        async (world, cluster) =>
        {
            var client = await cluster.Connect(0);
            var contexts = new List<string>();
            for (var key = 0; key < Keys; key++)
            {
                await client.Expect(On("INCRBY # 5", key), ":5");
                contexts.Add(FieldOf(await client.Ask(On("KV.GET #", key)), "context").Text);
            }

            await cluster.Nodes.Stop(2);
            for (var key = 0; key < Keys; key++)
            {
                foreach (var command in missed.Split(',')) Assert.Equal(':', (await client.Ask(On(command, key))).Kind);
            }

            await cluster.Nodes.Start(2);
            await world.Delay(2 * Second);
            for (var key = 0; key < Keys; key++) await client.Ask($"{On(write, key)} CONTEXT {contexts[key]}");

            await world.Delay(60 * Second);
            for (var key = 0; key < Keys; key++)
            {
                var reply = await client.Ask(On(read, key));
                var values = read == "KV.GET #" ? FieldOf(reply, "siblings") : reply;
                Assert.Equal(expected, string.Join(' ', values.Texts.Order(StringComparer.Ordinal)));
            }
        });

    [Fact]
    public void A_node_that_still_has_a_replaced_hash_accepts_a_write_of_the_string() => Run(
        3, settings: UserSimulation.SlowHints, script: async (world, cluster) =>
        {
            var client = await cluster.Connect(0);
            var contexts = new List<string>();
            for (var key = 0; key < Keys; key++) await client.Expect(On("HSET # f 1", key), ":1");
            await cluster.Nodes.Stop(2);
            for (var key = 0; key < Keys; key++)
            {
                await client.Expect(On("SET # a", key), "+OK");
                contexts.Add(FieldOf(await client.Ask(On("KV.GET #", key)), "context").Text);
            }

            await cluster.Nodes.Start(2);
            await world.Delay(2 * Second);
            for (var key = 0; key < Keys; key++)
                Assert.NotEqual('-', (await client.Ask($"{On("KV.PUT # b", key)} CONTEXT {contexts[key]}")).Kind);

            await world.Delay(60 * Second);
            for (var key = 0; key < Keys; key++)
                Assert.Equal(["b"], FieldOf(await client.Ask(On("KV.GET #", key)), "siblings").Texts);
        });

    private static string On(string command, int key) => command.Replace("#", $"k{key}", StringComparison.Ordinal);

    private static RedisReply FieldOf(RedisReply map, string name) =>
        map.Items!.SkipWhile(item => item.Text != name).ElementAt(1);
}
