using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Tests;

/// <summary>Tests where kv looks for the remoting port of the node that it has reached over HTTP.</summary>
public sealed class RemotingContactsSpec
{
    [Theory]
    [InlineData("127.0.0.1:8081", "127.0.0.1:4054", false, "127.0.0.1:4054 n2:4053 n1:4053")] // on a container's host
    [InlineData("n2:8080", "127.0.0.1:4054", true, "n2:4053 n1:4053")] // in another container
    [InlineData("proxy:8080", "proxy:5000", false, "proxy:5000 n2:4053 n1:4053")]
    [InlineData("localhost:8080", null, false, "localhost:4053 n2:4053 n1:4053")] // through a tunnel
    [InlineData("localhost:8080", null, true, "n2:4053 n1:4053")]
    public async Task An_address_outside_precedes_the_advertised_ones_only_where_it_can_help(
        string entry, string? published, bool reachesAdvertised, string expected)
    {
        var status = PartialResponse.Of<NodeStatus>(new
        {
            address = "akka.ssl.tcp://kv@n2:4053",
            public_address = published,
            members = new[]
            {
                new { address = "n1:4053", reachable = true },
                new { address = "n2:4053", reachable = true },
                new { address = "n3:4053", reachable = false },
            },
        });

        var contacts = await RemotingContacts.Of(status, entry, _ => Task.FromResult(reachesAdvertised));

        Assert.Equal(expected.Split(' ').Select(place => $"akka.ssl.tcp://kv@{place}"), contacts);
    }
}
