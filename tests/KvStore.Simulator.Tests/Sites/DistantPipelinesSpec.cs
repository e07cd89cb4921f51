using KvStore.Core.Latches;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Redis.Ordering;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Tests.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>A pipeline waits for another site only while that site has clients, who then see it in order.</summary>
public sealed class DistantPipelinesSpec
{
    [Fact]
    public void Sites_without_clients_add_no_round_trip() => SiteScript.Run("abc", async (world, sites) =>
    {
        var client = await ConnectAlone(world, sites);

        var took = await world.Time(Pipeline(client, value: 1));

        Assert.InRange(took, SiteCluster.Near, 1.5 * SiteCluster.Near);
    });

    [Fact]
    public void The_first_client_of_a_distant_site_sees_the_pipelines_in_order() => SiteScript.Run("abc", async (world, sites) =>
    {
        List<RecordedConnection> connections = [];
        foreach (var node in (int[])[0, 2, 0, 1])
            connections.Add(new RecordedConnection(connections.Count, await sites.Redis.Connect(node), () => world.Now));
        var load = new CrossedLoad(world.Random.Next);
        for (var round = 0; round < 6; round++)
        {
            await ConnectAlone(world, sites);

            Assert.Null(SerialSearch.Check(await load.Run(connections)));
        }
    });

    /// <summary>Connects to the preferred site, and returns once the others have reported that they are idle.</summary>
    private static async Task<RedisConnection> ConnectAlone(World world, SiteCluster sites)
    {
        var client = await sites.Redis.Connect(0);
        for (var round = 0; round < 3; round++)
        {
            await Pipeline(client, value: 0);
            await world.Delay(LatchStandby.IdleAfter);
        }

        return client;
    }

    private static async Task Pipeline(RedisConnection client, int value)
    {
        client.Send($"SET first {value}", $"SET second {value}");
        Assert.All(await client.Receive(2), reply => Assert.Equal("OK", reply.Text));
    }
}
