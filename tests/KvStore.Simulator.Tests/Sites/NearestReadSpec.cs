using KvStore.Client;
using KvStore.Core.Coordination;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Sites;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using Xunit.Abstractions;

namespace KvStore.Simulator.Tests.Sites;

/// <summary>Which sites a read visits, as its latency shows.</summary>
[Trait("Run", "Release")]
public sealed class NearestReadSpec(ITestOutputHelper output)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Local = SiteCluster.Near / 2;
    private static readonly GetOptions FromOne = new() { Quorum = Quorum.Create(3, 1, 2) };
    private static readonly string[] Keys = [.. Enumerable.Range(0, 12).Select(number => $"k{number}")];

    [Theory]
    [InlineData("abc")]
    [InlineData("aabbcc")]
    public void Quorums_and_confirmations_use_the_nearest_site(string layout) => SiteScript.Run(layout, async (world, sites) =>
    {
        foreach (var bucket in (string[])[RedisCluster.Default, RedisCluster.Strong])
        {
            var redis = await sites.Redis.Connect(0, bucket);
            foreach (var key in Keys) await redis.Ask($"SET {key} 1");
            await world.Delay(Second);
            await Each(world, 1.5 * SiteCluster.Near, async key => Assert.Equal("1", (await redis.Ask($"GET {key}")).Text));
            await Each(world, 1.5 * SiteCluster.Near, async key => Assert.Equal("0", (await redis.Ask($"SETNX {key} 2")).Text));
        }
    });

    [Theory]
    [InlineData("abc")]
    [InlineData("aabbcc")]
    public void Every_site_reads_its_own_copy_of_a_table_even_if_it_is_cut_off(string layout) =>
        SiteScript.Run(layout, async (world, sites) =>
        {
            var tables = await Tables(sites);
            await Write(tables[0], 2);
            await world.Delay(SiteCluster.Far);
            foreach (var table in tables) await Read(world, table, 2, Local);

            sites.Cut(SiteCluster.C);
            await Write(tables[0], 3);
            for (var end = world.Now + (8 * Second); world.Now < end; await world.Delay(Second / 10))
                await Read(world, tables[^1], 2, Local);
            sites.Nodes.HealAll();
            await world.Delay(15 * Second);
            await Read(world, tables[^1], 3, Local);
        });

    [Fact]
    public void A_follower_that_has_lost_its_link_to_the_leader_stops_answering() => SiteScript.Run("abc", async (world, sites) =>
    {
        var tables = await Tables(sites);
        world.Network.Partition([sites.Nodes.Machine(0)], [sites.Nodes.Machine(2)]);
        await Write(tables[0], 2);
        await world.Delay(Second);
        await Read(world, tables[2], 2, Second);
        await world.Delay(30 * Second);
        await Read(world, tables[2], 2, Second);
    });

    [Fact]
    public void A_read_leaves_its_site_only_while_the_replica_there_is_down() => SiteScript.Run("aabbcc", async (world, sites) =>
    {
        var tables = await Tables(sites);
        sites.Nodes.Crash(3, CrashKind.Silent);
        await Read(world, tables[2], 1, Second / 2);
        await Write(tables[0], 2);
        await sites.Nodes.Start(3);
        await world.Delay(10 * Second);
        await Read(world, tables[2], 2, Local);
    });

    [Theory]
    [InlineData("abc")]
    [InlineData("aabbcc")]
    public void A_client_reads_in_its_own_site(string layout) => SiteScript.Run(layout, async (world, sites) =>
    {
        foreach (var key in Keys) await sites.Redis.Ask(RedisCluster.Default, $"SET {key} 1");
        foreach (var site in SiteCluster.Names)
        {
            var application = sites.StartApplication(site);
            var node = sites.In(site)[0];
            string[] contacts = [$"{sites.Nodes.Machine(0).Host}:4053"];
            var unaware = KvClient.Create(contacts, options: null, _ => application.System);
            // A simulated node has no Akka.Remote address, so its embedded client reaches only that node.
            KvClient[] embedded = sites.In(site).Length == 1 ? [KvClient.OfLocalNode(sites.Nodes.System(node))] : [];
            foreach (var client in (KvClient[])[application.Client, unaware, .. embedded])
            {
                await client.GetRingAsync();
                // A client without a site measures its links once it has a request.
                if (client == unaware) await client.GetAsync("first");
                await world.Delay(Second);
                await Each(world, Local, async key => Assert.Equal("1", (await client.GetAsync(key, FromOne)).Text));
            }
        }
    });

    [Theory]
    [InlineData("aabbcc", "b", "a", false)]
    [InlineData("aabbcc", "a", "a", false)]
    [InlineData("abc", "c", "c", false)]
    [InlineData("aabbcc", "b", "b", true)]
    [InlineData("abc", "a", "a", true)]
    public void A_client_is_served_within_three_seconds_of_losing_a_site(string layout, string own, string lost, bool isAlive) =>
        SiteScript.Run(layout, async (world, sites) =>
        {
            var client = sites.StartApplication(own).Client;
            foreach (var key in Keys) Assert.True((await client.PutAsync(key, "1")).IsDone);
            if (!isAlive) sites.Kill(lost);
            else
                world.Network.Partition(
                    sites.In(lost).Select(sites.Nodes.Machine), sites.Serving.Except(sites.In(lost)).Select(sites.Nodes.Machine));
            var lostAt = world.Now;
            var last = world.Now;
            var failed = 0;
            var sent = new List<Task>();
            for (; world.Now < lostAt + (12 * Second); await world.Delay(Second / 100)) sent.Add(Send(sent.Count));
            await Task.WhenAll(sent);
            output.WriteLine($"outage {last - lostAt}, {failed} failed");
            Assert.InRange(last - lostAt, default, 3 * Second);

            async Task Send(int number)
            {
                var began = world.Now;
                var isDone = number % 2 == 0
                    ? (await client.PutAsync($"new{number}", "1")).IsDone
                    : (await client.GetAsync(Keys[number % Keys.Length])).IsFound;
                if (!isDone) failed++;
                if ((!isDone || world.Now - began > Second) && began > last) last = began;
            }
        });

    private static async Task<TableRequests[]> Tables(SiteCluster sites)
    {
        TableRequests[] tables = [.. sites.Serving.Select(node => new TableRequests(sites.Nodes.Node(node)!.OpenTables(false)))];
        await tables[0].Create();
        await Write(tables[0], 1);
        foreach (var table in tables) await table.Find();
        return tables;
    }

    private static async Task Write(TableRequests table, int value) =>
        await Task.WhenAll(Keys.Select(key => table.Put($"{TableRequests.Key(key)},'n':{{'N':'{value}'}}")));

    private static async Task Read(World world, TableRequests table, int value, TimeSpan within)
    {
        await Each(world, within, async key =>
            Assert.Equal(value, TableRequests.Number(await table.Get(TableRequests.Key(key), isConsistent: false))));
        await Each(world, within, async key => Assert.Equal(value, TableRequests.Number(Assert.Single(await table.Query(key)))));
    }

    private static async Task Each(World world, TimeSpan within, Func<string, Task> read)
    {
        foreach (var key in Keys)
        {
            var began = world.Now;
            await read(key);
            Assert.InRange(world.Now - began, default, within);
        }
    }
}
