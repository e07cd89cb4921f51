using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// One of three nodes goes silent because it is frozen or partitioned away, while clients read and write through the others.
/// </summary>
[Trait("Part", "faults")]
public sealed class SilentUnderLoadSpec(ITestOutputHelper output)
{
    private static readonly int Rate = TestLength.Of(300, 1_000);
    private static readonly int Between = TestLength.Of(600, 20_000);

    [Fact]
    public Task Clients_of_other_nodes_keep_working_with_a_node_frozen_and_miss_no_acknowledged_write() =>
        WithOneSilent(group => group[3].Pause(), group => group[3].Resume());

    [Fact]
    public Task Clients_of_other_nodes_keep_working_with_a_node_cut_off_and_miss_no_acknowledged_write() => WithOneSilent(
        group =>
        {
            group.Proxy!.Split([3], [1, 2]);
            return Task.CompletedTask;
        },
        group =>
        {
            group.Proxy!.Heal();
            return Task.CompletedTask;
        });

    private async Task WithOneSilent(Func<NodeGroup, Task> silence, Func<NodeGroup, Task> end)
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(SilentUnderLoadSpec)), "kv-store.quorum.sloppy = off", cuttable: true);
        using var traffic = Traffic.Start([group[1].Ports.Resp, group[2].Ports.Resp], Rate, keys: 400);
        await traffic.Goes(Between);
        output.WriteLine($"before: {traffic.Report()}");

        await silence(group);
        await traffic.Goes(Between);
        output.WriteLine($"with a node silent: {traffic.Report()}");

        await end(group);
        await traffic.Goes(Between);
        await traffic.Stop(group[1].Ports.Resp);
        output.WriteLine($"with it back: {traffic.Report()}");
        Assert.Empty(traffic.Violations);
        Assert.Equal(0, traffic.LostConnections);
        await Waiting.UntilHintsAreDelivered(group.HttpApis);
        await Waiting.UntilTreesAreEqual(group.HttpApis);
    }
}
