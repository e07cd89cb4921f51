using KvStore.Core.Announcements;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>Blocked clients at three nodes are served in order of arrival.</summary>
public sealed class WaitingOrderSpec
{
    private static readonly int[] Nodes = [2, 0, 0, 1, 2, 1];

    private static readonly (string Wait, string Push)[] Kinds =
    [
        ("BLPOP q 0", "RPUSH q"), ("BRPOP a b q 0", "LPUSH q"), ("BLMPOP 0 2 a q LEFT COUNT 2", "RPUSH q"),
        ("BLMOVE q taken LEFT LEFT 0", "RPUSH q"), ("BRPOPLPUSH {t}q {t}taken 0", "LPUSH {t}q"), ("BZPOPMIN z 0", "ZADD z 1"),
        ("BZPOPMAX a z 0", "ZADD z 1"), ("BZMPOP 0 2 a z MIN", "ZADD z 1"),
        ("XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "XADD s * f"),
    ];

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Every_kind_of_command_is_served_in_order(string bucket) => Run(async (_, cluster) =>
    {
        var producer = await cluster.Connect(0, bucket);
        await producer.Expect("XGROUP CREATE s g $ MKSTREAM", "+OK");
        foreach (var (wait, push) in Kinds)
        {
            foreach (var (job, worker) in (await Block(cluster, Nodes, wait, bucket)).Index())
            {
                await producer.Ask($"{push} job{job}");
                Assert.Contains($"$job{job}", await Soon(cluster, worker, wait), StringComparison.Ordinal);
            }
        }
    });

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("BLPOP q 0")]
    [InlineData("BLMOVE q taken LEFT LEFT 0")]
    public void A_client_keeps_waiting_whenever_its_key_becomes_a_string(string wait) => Run(async (world, cluster) =>
    {
        var producer = await cluster.Connect(0);
        for (var delay = 0; delay < 40; delay++)
        {
            // The string arrives at each point of a look that follows an element.
            var workers = await Block(cluster, [1, 2], wait);
            producer.Send("RPUSH q a b");
            await world.Delay(TimeSpan.FromMilliseconds(0.25 * delay));
            producer.Send("SET q text");
            await producer.Receive(2);
            await world.Delay(Second / 2);
            await producer.Expect("DEL q", ":1");
            await producer.Ask("RPUSH q a b");
            foreach (var worker in workers) Assert.DoesNotContain("WRONGTYPE", await worker.Next(), StringComparison.Ordinal);
            await producer.Ask("DEL q");
        }
    });

    [Theory]
    [InlineData("BLPOP q 0", "*[$q $c]")]
    [InlineData("BLMOVE q taken LEFT LEFT 0", "$c")]
    public void A_client_that_awaits_its_turn_keeps_waiting_if_its_key_becomes_a_string(string wait, string reply) =>
        Run(async (world, cluster) =>
        {
            var producer = await cluster.Connect(0);
            var second = await cluster.Connect(0);
            await producer.Ask("LPOP q");
            var leader = cluster.Nodes.Ring(0)!.PreferenceList(CrossPartitionSession.KeyOf("q"), 3).Primaries[0];
            var slow = cluster.Nodes.Node(1)!.Settings.Id == leader ? 2 : 1;
            var first = Assert.Single(await Block(cluster, [slow], "BLPOP q 0"));
            cluster.Nodes.Machine(slow).Pause();
            await producer.Expect("RPUSH q a b", ":2");

            second.Send(wait);
            await world.Delay(Second / 20);
            await producer.Expect("SET q text", "+OK");
            cluster.Nodes.Machine(slow).Resume();
            first.Close();
            await world.Delay(Second);
            await producer.Expect("DEL q", ":1");
            await producer.Expect("RPUSH q c", ":1");

            Assert.Equal(reply, await second.Next());
        });

    [Fact]
    public void A_pipeline_that_pushes_and_pops_gets_only_what_the_waiting_clients_leave() => Run(async (_, cluster) =>
    {
        for (var node = 0; node < 3; node++)
        {
            var workers = await Block(cluster, [2, 0, 1], "BLPOP q 0");
            var late = await cluster.Connect(node);
            late.Send("RPUSH q 0", "BLPOP q 0.05", "RPUSH other x", "RPUSH q 1 2 3", "BLPOP q other 0.001");
            Assert.Equal($":1 _ :{node + 1} :3 *[$q $3]", string.Join(' ', (await late.Receive(5)).Select(Text)));
            foreach (var (job, worker) in workers.Index()) Assert.Equal($"*[$q ${job}]", await worker.Next());
        }

        static string Text(RedisReply reply) => reply.IsNull ? "_" : $"{reply}";
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_backlog_gives_every_waiting_client_an_element() => Run(async (_, cluster) =>
    {
        const int Count = 2 * WaitLines.Backlog;
        var workers = await Block(cluster, Enumerable.Range(0, Count).Select(i => i % 3), "BLPOP q 0");
        var late = await cluster.Connect(0);
        late.Send($"RPUSH q {string.Join(' ', Enumerable.Range(0, Count))}", "BLPOP q 1");
        Assert.True((await late.Receive(2))[1].IsNull);
        Assert.Distinct(await Task.WhenAll(workers.Select(worker => worker.Next())));
    });

    [Fact]
    [Trait("Run", "Release")]
    public void A_client_that_has_left_and_a_node_that_hangs_hold_up_nobody() => Run(async (world, cluster) =>
    {
        var workers = await Block(cluster, [1, 0, 2, 2, 1, 0], "BLPOP q 0");
        var producer = await cluster.Connect(0);
        workers[0].Close();
        await world.Delay(Second / 10);
        await producer.Expect("RPUSH q a", ":1");
        Assert.Equal("*[$q $a]", await Soon(cluster, workers[1], "after a client has left"));

        cluster.Nodes.Machine(2).Pause();
        await world.Delay(3 * Second);
        await producer.Expect("RPUSH q b c", ":2");
        Assert.Equal("*[$q $b]", await Soon(cluster, workers[4], "behind a node that hangs"));
        Assert.Equal("*[$q $c]", await workers[5].Next());
    });

    private static async Task<List<RedisConnection>> Block(
        RedisCluster cluster, IEnumerable<int> nodes, string command, string bucket = RedisCluster.Default)
    {
        List<RedisConnection> workers = [];
        foreach (var node in nodes)
        {
            workers.Add(await cluster.Connect(node, bucket));
            workers[^1].Send(command);
            await cluster.World.Delay(Second / 10);
        }
        return workers;
    }

    /// <summary>Returns a reply that has not needed a periodic look.</summary>
    private static async Task<string> Soon(RedisCluster cluster, RedisConnection worker, string what)
    {
        var reply = worker.Next();
        Assert.True(await Task.WhenAny(reply, cluster.World.Delay(Second / 2)) == reply, $"not served: {what}");
        return await reply;
    }
}
