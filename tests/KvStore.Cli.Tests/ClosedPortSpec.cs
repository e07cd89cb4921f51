namespace KvStore.Cli;

/// <summary>Tests kv against a node whose only password is that of the Redis port.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class ClosedPortSpec(ClosedPortSpec.RedisPasswordNode node) : IClassFixture<ClosedPortSpec.RedisPasswordNode>
{
    [Fact]
    public async Task The_refusal_names_the_setting_for_the_HTTP_password()
    {
        var (code, _, errors) = await JsonOutputSpec.Kv("account", "list", "--node", $"127.0.0.1:{node.HttpPort}");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("set kv-store.listeners.http.password", errors, StringComparison.Ordinal);
    }

    public sealed class RedisPasswordNode : AccountsFixture
    {
        public RedisPasswordNode() => Settings = ["kv-store.listeners.http.password=\"\""];
    }
}
