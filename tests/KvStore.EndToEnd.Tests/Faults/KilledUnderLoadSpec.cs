using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// One of three nodes is killed with SIGKILL and restarted, while clients read and write at a fixed rate through all nodes.
/// </summary>
[Trait("Part", "faults")]
public sealed class KilledUnderLoadSpec(ITestOutputHelper output)
{
    private static readonly int Rate = TestLength.Of(300, 1_000);
    private static readonly int Between = TestLength.Of(600, 20_000);

    [Theory]
    [InlineData("")]
    [InlineData("kv-store { node.shards = 3, process.loop-threads = 3 }")]
    public async Task Clients_keep_working_with_a_node_killed_and_miss_no_acknowledged_write(string settings)
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(KilledUnderLoadSpec)), $"kv-store.quorum.sloppy = off\n{settings}");
        using var traffic = Traffic.Start([.. group.Nodes.Select(node => node.Ports.Resp)], Rate, keys: 400);
        await traffic.Goes(Between);
        output.WriteLine($"before: {traffic.Report()}");

        await group[3].Kill();
        await traffic.Goes(Between);
        output.WriteLine($"with a node dead: {traffic.Report()}");

        await group.Restart(3);
        await traffic.Goes(Between);
        await group.UntilConnected();
        await traffic.Stop(group[3].Ports.Resp);
        output.WriteLine($"with it back: {traffic.Report()}");
        Assert.Empty(traffic.Violations);
        await Waiting.UntilHintsAreDelivered(group.HttpApis);
        await Waiting.UntilTreesAreEqual(group.HttpApis);
    }
}
