using KvStore.Core.Tests.Checking;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests strong keys on five node processes: one is killed with SIGKILL, one is paused, and then they are partitioned two to
/// three.
/// </summary>
[Trait("Part", "faults")]
public sealed class StrongBucketSpec(ITestOutputHelper output)
{
    private const string Bucket = "strong";
    private const int Keys = 4;
    private static readonly int Swaps = TestLength.Of(50, 1_000);

    [Fact]
    public async Task The_client_history_through_a_kill_a_pause_and_a_network_partition_is_linearizable()
    {
        await using var group = await NodeGroup.Up(
            nodes: 5, TestPorts.OffsetOf(nameof(StrongBucketSpec)), "kv-store.timeouts.request = 2s", cuttable: true);
        await group[1].Api.Put($"buckets/{Bucket}?policy=strong");
        foreach (var node in group.Nodes) await UntilItKnowsTheBucket(node);

        using var clients = RegisterClients.Start([.. group.Nodes.Select(node => node.Ports.Resp)], Bucket, Keys);
        await clients.Go(Swaps);
        await group[3].Kill();
        await clients.Go(Swaps);
        await group.Restart(3);
        await clients.Go(Swaps);
        await group[4].Pause();
        await clients.Go(Swaps);
        await group[4].Resume();
        await clients.Go(Swaps);
        group.Proxy!.Split([1, 2], [3, 4, 5]);
        await clients.Go(Swaps);
        group.Proxy.Heal();
        await clients.Go(Swaps);

        await AssertLinearizable(clients);
    }

    [Fact]
    public async Task The_client_history_while_a_node_joins_and_another_leaves_is_linearizable()
    {
        const string settings = "kv-store.timeouts.request = 2s";
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(StrongBucketSpec)), settings);
        await group[1].Api.Put($"buckets/{Bucket}?policy=strong");
        foreach (var node in group.Nodes) await UntilItKnowsTheBucket(node);

        using var clients = RegisterClients.Start([group[1].Ports.Resp, group[3].Ports.Resp], Bucket, Keys);
        await clients.Go(Swaps);
        var fourth = group.Join(settings);
        await RingChanges.UntilStaged(group[1].Api);
        await RingChanges.Commit(group[1].Api);
        await fourth.UntilReady();
        await RingChanges.UntilSettled(group[1].Api);
        await clients.Go(Swaps);
        await group[1].Api.Post($"ring/leave?id={NodeGroup.IdOf(2)}");
        await RingChanges.Commit(group[1].Api);
        await RingChanges.UntilSettled(group[1].Api);
        await group[2].Ended();
        await clients.Go(Swaps);

        await AssertLinearizable(clients);
    }

    private async Task AssertLinearizable(RegisterClients clients)
    {
        foreach (var (key, history) in (await clients.Stop()).Index())
        {
            output.WriteLine(
                $"register-{key}: {history.Count} calls, {history.Count(call => call.Kind == CallKind.CompareAndSet)} "
                + $"compare-and-sets, {history.Count(call => call.IsUnknown)} of unknown outcome");
            Assert.Equal(LinearizabilityVerdict.Linearizable, WglChecker.Check(history));
            var after = history.Where(call => !call.IsUnknown).Max(call => call.Returned) + 1;
            Assert.Equal(
                LinearizabilityVerdict.Violation, WglChecker.Check(history.Append(RegisterCall.Read(after, after, observed: 0))));
        }
    }

    private static Task UntilItKnowsTheBucket(RealNode node) => Waiting.Until(
        async () =>
        {
            using var connection = await RespClient.Connect(node.Ports.Resp);
            return (await connection.Ask("KV.GET", "none", "BUCKET", Bucket)).Error is null;
        },
        "every node knows the bucket");
}
