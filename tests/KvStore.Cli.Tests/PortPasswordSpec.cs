using System.Net;
using KvStore.Cli.Nodes;
using KvStore.Client;

namespace KvStore.Cli;

/// <summary>Tests a node without TLS whose password ends with a line break, as one from a Kubernetes Secret often does.</summary>
public sealed class PortPasswordSpec(PortPasswordSpec.NodeWithLineBreak node) : IClassFixture<PortPasswordSpec.NodeWithLineBreak>
{
    private const string Password = "correct-horse";

    [Theory]
    [InlineData(Password, HttpStatusCode.OK)]
    [InlineData($"{Password}\n", HttpStatusCode.OK)]
    [InlineData("\n", HttpStatusCode.Unauthorized)]
    public async Task A_final_line_break_is_not_part_of_the_password(string given, HttpStatusCode expected)
    {
        using var http = new ClientCredentials { Password = given }.NewClient($"127.0.0.1:{node.HttpPort}", HangGuard.Timeout);

        using var response = await http.GetAsync(new Uri("/v1/buckets", UriKind.Relative));

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("mistyped")]
    [InlineData(null)]
    public async Task The_remoting_port_refuses_a_wrong_or_missing_password(string? given)
    {
        await using var right = await Connect(Password);

        var refusal = await Assert.ThrowsAsync<KvConnectException>(() => Connect(given));

        Assert.Contains("NOAUTH", refusal.Message, StringComparison.Ordinal);
    }

    private Task<KvClient> Connect(string? password) =>
        KvClient.ConnectAsync([$"127.0.0.1:{node.RemotingPort}"], HangGuard.ClientOptions with { Password = password });

    public sealed class NodeWithLineBreak : AccountsFixture
    {
        public NodeWithLineBreak() => Settings = [$"kv-store.listeners.http.password=\"{Password}\\r\\n\""];
    }
}
