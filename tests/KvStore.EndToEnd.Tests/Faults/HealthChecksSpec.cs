using StackExchange.Redis;

namespace KvStore.EndToEnd;

/// <summary>A node that is cut off from its peers, but not from its clients.</summary>
[Trait("Part", "faults")]
public sealed class HealthChecksSpec
{
    [Fact]
    public async Task The_checks_of_all_ports_fail_and_a_Sentinel_client_leaves_until_the_node_reconnects()
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(HealthChecksSpec)), "kv-store.listeners.dynamodb.enabled = on", cuttable: true);
        await Waiting.Until(
            async () => (await group.Redis(1, "SENTINEL", "MASTERS")).Contains("num-slaves\n2", StringComparison.Ordinal),
            "all nodes are ready");
        // Clients without a service name must not take the node for a sentinel, whichever commands they have disabled.
        foreach (var disabled in (string[])["$INFO=,$CONFIG=,$CLUSTER=,$PING=,$ECHO=,$CLIENT=", "$CONFIG=,$CLIENT=", "$INFO="])
        {
            await using var plain = await ConnectionMultiplexer.ConnectAsync($"{group.Endpoints[0]},{disabled}");
            Assert.Equal(ServerType.Standalone, plain.GetServer(group.Endpoints[0]).ServerType);
            Assert.True(await plain.GetDatabase(1).StringSetAsync("k", "v"));
        }
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{group.Endpoints[0]},serviceName=mymaster");
        var used = await client.GetDatabase().IdentifyEndpointAsync("k");
        var master = Enumerable.Range(1, 3).Single(node => group.Endpoints[node - 1].Equals(used));

        group.Proxy!.Split([master], Enumerable.Range(1, 3).Except([master]));
        await UntilChecks(pass: false);
        await Waiting.Until(
            () => client.GetDatabase().StringSetAsync("k", "v").ContinueWith(set => set.Exception is null, TaskScheduler.Default),
            "the client uses another node");
        group.Proxy.Heal();
        await UntilChecks(pass: true);

        Task UntilChecks(bool pass) => Waiting.Until(
            async () =>
            {
                bool[] results =
                [
                    await group.Api(master).TryGetText("health/ready") is not null,
                    await group.Api((master % 3) + 1).TryGetText("health/safe") is not null,
                    await new HttpApi(group[master].Ports.DynamoDb).TryGetText("") is not null,
                    await group.Redis(master, "PING") == "PONG",
                ];
                return results.All(result => result == pass);
            },
            pass ? "all checks pass" : "all checks fail");
    }
}
