using KvStore.Client;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>The outcomes and times in docs/reference/dotnet-client.md, "Failover", with the default options.</summary>
public sealed class ClientFailoverSpec : ApplicationScript
{
    private static readonly ChangeKind[] Kinds = Enum.GetValues<ChangeKind>();

    [Theory]
    [InlineData(2, 1)]
    [InlineData(4, 1)]
    [InlineData(2, 3)]
    [InlineData(4, 3)]
    public void A_change_that_stalled_nodes_did_not_start_in_time_is_applied_once(int seconds, int stalled) => Run(async app =>
    {
        await WarmUp(app);
        Nodes[..stalled].ForEach(node => node.Pause());
        var changes = Task.WhenAll(Kinds.Select(kind => KeyWorkload.Change(app.Client, kind, KeyAtFirstNode(kind))));
        await World.Delay(seconds * Second);
        Nodes.ForEach(node => node.Resume());

        Assert.Equal(Kinds.Select(_ => WriteStatus.Done), await changes);
        foreach (var kind in Kinds) Assert.Equal("1", await KeyWorkload.Read(app.Client, kind, KeyAtFirstNode(kind)));
    });

    [Fact]
    public void A_change_whose_reply_is_lost_is_confirmed_by_the_next_node_and_applied_once() => Run(async app =>
    {
        await WarmUp(app);
        World.Network.CutOneWay(Nodes[0], [app.Machine]);

        await Task.WhenAll(Kinds.Select(async kind =>
        {
            Assert.Equal(WriteStatus.Done, await Takes(1.5, 1.7, KeyWorkload.Change(app.Client, kind, KeyAtFirstNode(kind))));
            Assert.Equal("1", await KeyWorkload.Read(app.Client, kind, KeyAtFirstNode(kind)));
        }));
    });

    [Fact]
    public void A_write_that_waited_at_a_frozen_node_never_starts_there() => Run(async app =>
    {
        var key = KeyAtFirstNode(ChangeKind.Put);
        await WarmUp(app);
        Nodes[0].Pause();

        Assert.True((await Takes(1.5, 2, app.Client.OverwriteAsync(key, "abandoned"))).IsDone);
        Assert.True((await Takes(0, 0.1, app.Client.OverwriteAsync(key, "next"))).IsDone);
        Nodes[0].Resume();
        await World.Delay(10 * Second);

        Assert.Equal("next", (await app.Client.GetAsync(key)).Text);
    });

    [Fact]
    public void A_write_for_a_node_that_froze_before_the_first_message_moves_without_a_timeout() => Run(async app =>
    {
        var key = KeyAtFirstNode(ChangeKind.Put);
        Nodes[0].Pause();

        Assert.True((await Takes(0.25, 1, app.Client.OverwriteAsync(key, "first"))).IsDone);
        Assert.Equal(1, (await app.Client.OverwriteAsync(key, "second")).Attempts);
    });

    [Theory]
    [InlineData(CrashKind.Reset)]
    [InlineData(CrashKind.Silent)]
    internal void With_one_node_of_three_gone_reads_take_under_half_a_second_and_writes_two(CrashKind kind) => Run(async app =>
    {
        await WarmUp(app);
        Cluster.Crash(0, kind);

        await Task.WhenAll(Enumerable.Range(0, 9).Select(async i =>
        {
            var write = Takes(0, 2, app.Client.OverwriteAsync($"k{i}", "v"));
            Assert.Equal("v", (await Takes(0, 0.5, app.Client.GetAsync("warm"))).Text);
            Assert.True((await write).IsDone);
        }));
    });

    [Fact]
    public void A_request_fails_at_its_timeout_in_an_outage_and_the_client_finds_a_restarted_majority() => Run(async app =>
    {
        await WarmUp(app);
        for (var node = 0; node < 3; node++) Cluster.Crash(node, CrashKind.Silent);
        Assert.Equal(WriteStatus.Unknown, (await Takes(5, 5.1, app.Client.OverwriteAsync("k", "v"))).Status);

        await Task.WhenAll(Cluster.Start(1), Cluster.Start(2));
        await Cluster.Connected();

        Assert.Equal("v", (await Takes(0, 2, app.Client.GetAsync("warm"))).Text);
    });

    [Fact]
    public void A_request_has_its_result_after_a_long_pause_of_the_application() => Run(async app =>
    {
        await WarmUp(app);
        Nodes.ForEach(node => node.Pause());
        var write = app.Client.OverwriteAsync("k", "v");
        await World.Delay(Second);

        await app.Pause(60 * Second);

        Assert.Equal(WriteStatus.Unknown, (await write).Status);
    });

    /// <summary>Opens the connections to all nodes, over which reads rotate.</summary>
    private static async Task WarmUp(Application app)
    {
        (await app.Client.OverwriteAsync("warm", "v")).EnsureDone();
        for (var node = 0; node < 3; node++) await app.Client.GetAsync("warm");
    }

    private string KeyAtFirstNode(ChangeKind kind) =>
        Enumerable.Range(0, 100).Select(i => $"{kind}{i}").First(key => FirstPrimaryOf(KeyWorkload.BucketOf(kind), key) == 0);
}
