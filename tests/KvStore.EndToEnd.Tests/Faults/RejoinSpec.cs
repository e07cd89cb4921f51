namespace KvStore.EndToEnd;

/// <summary>Tests the parts of automatic membership that belong to the server's process and to kv.</summary>
[Trait("Run", "Long")]
[Trait("Part", "faults")]
public sealed class RejoinSpec
{
    [Fact]
    public async Task A_removed_node_rejoins_without_a_supervisor_and_then_leaves_on_request()
    {
        var ports = TestPorts.OffsetOf(nameof(OrchestratorSpec));
        await using var cluster = new Deployment(ports, isBank: false, removeAfter: TimeSpan.FromSeconds(10));
        for (var node = 1; node <= 4; node++) cluster.Start(node);
        await UntilMembers(4);
        Assert.Contains("automatic", await Kv(1, "membership"), StringComparison.Ordinal);

        await cluster.Lose(4);
        await UntilMembers(3);
        cluster.Start(4);
        await UntilMembers(4);
        Assert.True(File.Exists(Path.Combine(cluster.DataOf(4), "former", "1", "CURRENT")));

        Assert.Contains("has left the ring", await Kv(4, "leave", "--self", "--wait"), StringComparison.Ordinal);
        await Waiting.Until(() => Task.FromResult(cluster.Crashed() is [4]), "the node exits");
        await UntilMembers(3);
        Assert.Contains("fewer than 3 nodes", await Kv(3, "leave", "--self"), StringComparison.Ordinal);
        await cluster.Lose(3);
        await Waiting.Until(
            async () => (await Kv(1, "status")).Contains("is not removed yet: fewer than 3", StringComparison.Ordinal),
            "kv status explains the wait");

        Task UntilMembers(int count) => Waiting.Until(
            async () => (await cluster.Safe(count)).IsSuccess
                && (await cluster.Api(1).Get("status")).GetProperty("members").GetArrayLength() == count
                && (await cluster.Safe(1)).IsSuccess,
            $"the ring has {count} members");

        async Task<string> Kv(int node, params string[] command)
        {
            var ended = await Programs.Kv([.. command, "--node", $"127.0.0.1:{cluster.HttpPort(node)}"]);
            return ended.Output + ended.Errors;
        }
    }
}
