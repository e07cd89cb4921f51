using KvStore.Client;
using KvStore.Node.Calls;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>The counts behind the alert KvRequestsFail.</summary>
public sealed class FailedRequestsSpec
{
    private static readonly string[] Commands =
        ["GET a", "SET a 1", "INCR a", "HSET h f v", "MGET a b c d", "MSET a 1 b 2 c 3", "EVAL redis.call('INCR',KEYS[1]) 2 a b"];

    [Fact]
    public void A_command_counts_only_at_its_own_node_and_a_mistake_is_no_failure() => Run(async (_, cluster) =>
    {
        var client = cluster.Nodes.Listener(0)!.Connect();

        foreach (var command in Commands) await client.Ask(command);
        foreach (var mistake in (string[])["LPUSH a v", "NONSENSE", "GET"]) Assert.Equal('-', (await client.Ask(mistake)).Kind);

        Assert.Equal(Commands.Length + 3, RequestsAt(cluster, 0).Resp.Done);
        var all = Enumerable.Range(0, 3).SelectMany(node => RequestsAt(cluster, node).All).ToList();
        Assert.Equal(Commands.Length + 3, all.Sum(tally => tally.Done));
        Assert.Equal(0, all.Sum(tally => tally.Failed));
    });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Each_command_that_lacks_a_majority_fails_once(string bucket) => Run(async (_, cluster) =>
    {
        var client = await cluster.Connect(0, bucket);
        await LoseMajority(cluster);

        foreach (var command in Commands) Assert.Equal('-', (await client.Ask(command)).Kind);

        Assert.Equal(Commands.Length, RequestsAt(cluster, 0).Resp.Failed);
    });

    [Theory]
    [InlineData("INCR a")]
    [InlineData("MGET a b c d")]
    [InlineData("EVAL redis.call('INCR',KEYS[1]) 2 a b")]
    public void A_failure_counts_although_its_client_has_left(string command) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0, RedisCluster.Strong);
        cluster.Nodes.Machine(1).Pause();
        cluster.Nodes.Machine(2).Pause();

        client.Send(command);
        await world.Delay(Second / 2);
        client.Close();
        await world.Delay(20 * Second);

        Assert.Equal(1, RequestsAt(cluster, 0).Resp.Failed);
    });

    [Fact]
    public void A_blocked_client_that_leaves_is_no_failure() => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0);

        client.Send("BLPOP jobs 0");
        await world.Delay(5 * Second);
        client.Close();
        await world.Delay(5 * Second);

        Assert.Equal(0, RequestsAt(cluster, 0).Resp.Failed);
    });

    [Fact]
    public void A_failed_health_check_is_no_failed_request() => Run(async (_, cluster) =>
    {
        cluster.Nodes.Listener(0)!.StartFailover("n0:6380");
        await LoseMajority(cluster);

        Assert.Equal('-', (await (await cluster.Connect(0)).Ask("PING")).Kind);

        Assert.Equal(0, RequestsAt(cluster, 0).Resp.Failed);
    });

    [Fact]
    public void The_failures_of_keys_and_journals_in_an_application_are_counted_apart() => Run(async (world, cluster) =>
    {
        var application = new Application(world, cluster.Nodes, world.AddMachine("application"));
        var keys = application.Client.Bucket<string>();
        var materializer = await application.Materializer();
        await keys.SetAsync("k", "v");
        await ReadEvents();
        Assert.InRange(Enumerable.Range(0, 3).Sum(node => RequestsAt(cluster, node).ClientJournals.Done), 1, long.MaxValue);
        await LoseMajority(cluster);
        var requests = RequestsAt(cluster, 0);

        await Assert.ThrowsAnyAsync<KvException>(async () => await keys.SetAsync("k", "w"));
        Assert.InRange(requests.ClientKeys.Failed, 1, long.MaxValue);
        Assert.Equal(0, requests.ClientJournals.Failed);

        await Task.WhenAny(ReadEvents(), world.Delay(20 * Second));
        Assert.InRange(requests.ClientJournals.Failed, 1, long.MaxValue);

        Task ReadEvents() =>
            application.Queries.CurrentEventsByPersistenceId("entity", 0, long.MaxValue).RunForeach(_ => { }, materializer);
    });

    [Fact]
    public void A_denied_request_of_an_application_is_done() => Run(async (world, cluster) =>
    {
        var admin = await cluster.Connect(0);
        await admin.Expect("ACL SETUSER root on >a-long-enough-password ~* &* +@all", "+OK");
        await admin.Expect("AUTH root a-long-enough-password", "+OK");
        await admin.Expect("ACL SETUSER default reset on nopass ~allowed +@read", "+OK");
        await world.Delay(2 * Second);
        var keys = new Application(world, cluster.Nodes, world.AddMachine("application")).Client.Bucket<string>();

        await Assert.ThrowsAnyAsync<KvException>(async () => await keys.GetAsync("k"));

        var tallies = Enumerable.Range(0, 3).Select(node => RequestsAt(cluster, node).ClientKeys).ToList();
        Assert.Equal(1, tallies.Sum(tally => tally.Done));
        Assert.Equal(0, tallies.Sum(tally => tally.Failed));
    });

    private static PortRequests RequestsAt(RedisCluster cluster, int node) => cluster.Nodes.Node(node)!.Requests.Ports;

    private static Task LoseMajority(RedisCluster cluster)
    {
        cluster.Nodes.Crash(1, CrashKind.Reset);
        cluster.Nodes.Crash(2, CrashKind.Reset);
        return cluster.World.Delay(15 * Second);
    }
}
