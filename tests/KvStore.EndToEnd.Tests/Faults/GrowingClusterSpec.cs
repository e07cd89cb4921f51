using System.Text.Json;
using KvStore.Core.Tests.Checking;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// A cluster starts with one node, which serves alone. Other nodes join and leave under load, and one of three is killed.
/// </summary>
[Trait("Part", "faults")]
public sealed class GrowingClusterSpec(ITestOutputHelper output)
{
    private const string Bucket = "strong";
    private static readonly int Rate = TestLength.Of(200, 1_000);
    private static readonly int Between = TestLength.Of(400, 20_000);

    [Fact]
    public async Task One_node_grows_to_three_under_load_and_nothing_is_lost_even_when_one_is_killed()
    {
        await using var group = await NodeGroup.Up(nodes: 1, TestPorts.OffsetOf(nameof(GrowingClusterSpec)));
        await group[1].Api.Put($"buckets/{Bucket}?policy=strong");
        using var traffic = Traffic.Start([group[1].Ports.Resp], Rate, keys: 400);
        using var strong = RegisterClients.Start([group[1].Ports.Resp, group[1].Ports.Resp], Bucket, keys: 3);
        await traffic.Goes(Between);

        for (var nodes = 2; nodes <= 3; nodes++)
        {
            var joiningNode = group.Join();
            await RingChanges.UntilStaged(group[1].Api);
            await RingChanges.Commit(group[1].Api);
            await joiningNode.UntilReady();
            await RingChanges.UntilSettled(group[1].Api);
            output.WriteLine($"with {nodes} nodes: {traffic.Report()}");
            await traffic.Goes(Between);
        }
        Assert.Equal(0, traffic.LostConnections);

        await group[2].Kill();
        await traffic.Goes(Between);
        await traffic.Stop(group[3].Ports.Resp);
        output.WriteLine($"with one dead: {traffic.Report()}");
        Assert.Empty(traffic.Violations);
        foreach (var history in await strong.Stop()) Assert.Equal(LinearizabilityVerdict.Linearizable, WglChecker.Check(history));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Writes_to_a_single_node_survive_another_node_joining_and_leaving()
    {
        await using var cluster = await RealCluster.Up(nodes: 1, TestPorts.OffsetOf(nameof(GrowingClusterSpec)));
        Assert.Equal("OK", await cluster.Redis(1, "SET", "pear", "ripe"));
        Assert.Equal("OK", (await Done(cluster, "put", "plum", "blue", "--w", "2")).Output);
        Assert.Equal(0, (await Programs.Example("QuickStart", $"127.0.0.1:{cluster.RemotingPort(1)}")).ExitCode);
        Assert.Equal((1, 2), await CopiesOf(cluster));
        using var traffic = Traffic.Start([cluster.RespPort(1)], Rate, keys: 400);

        await Done(cluster, "join");
        Assert.Contains(
            "With 2 nodes there are 2 copies of each key, not 3", (await Done(cluster, "plan")).Errors, StringComparison.Ordinal);
        await Done(cluster, "commit", "--wait");
        Assert.Equal((2, 2), await CopiesOf(cluster));
        Assert.Equal("OK", await cluster.Redis(2, "SET", "pear", "eaten"));

        await Done(cluster, "leave", "2");
        await Done(cluster, "plan");
        await Done(cluster, "commit", "--wait");
        Assert.Equal((1, 2), await CopiesOf(cluster));
        await traffic.Stop(cluster.RespPort(1));
        output.WriteLine(traffic.Report());
        Assert.Empty(traffic.Violations);
        Assert.Equal(0, traffic.LostConnections);
        Assert.Equal("eaten", await cluster.Redis(1, "GET", "pear"));
        Assert.Equal("blue", (await Done(cluster, "get", "plum")).Output);
    }

    /// <summary>Returns the number of replicas and the bucket's R, which does not change.</summary>
    private static async Task<(int Copies, int R)> CopiesOf(RealCluster cluster)
    {
        var status = await Done(cluster, "status");
        Assert.Contains("copies of each key: ", status.Errors, StringComparison.Ordinal);
        Assert.StartsWith(
            "node\tstate\tid\tremoting\tring epoch\tpartitions\tkeys\tbytes\truntime\tversion", status.Output,
            StringComparison.Ordinal);
        var node = await cluster.Api(1).Get("status");
        return (Number(node, "quorum_now", "n"), Number(node, "quorum", "r"));
    }

    private static int Number(JsonElement status, string quorum, string name) =>
        status.GetProperty(quorum).GetProperty(name).GetInt32();

    private static async Task<Ended> Done(RealCluster cluster, params string[] arguments)
    {
        var ended = await cluster.Kv(arguments);
        Assert.True(ended.ExitCode == 0, $"kv {string.Join(' ', arguments)}: {ended.Errors}");
        return ended;
    }
}
