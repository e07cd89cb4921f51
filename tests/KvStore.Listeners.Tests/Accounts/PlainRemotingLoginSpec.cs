using Akka.Configuration;
using KvStore.Client.Connection;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Applications at the remoting port of a node that has a password, but no TLS.</summary>
public sealed class PlainRemotingLoginSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    [Fact]
    public async Task A_cluster_client_needs_the_password_of_the_HTTP_port()
    {
        await using var program = new TextClient(node);

        Assert.StartsWith("NOAUTH ", await program.Ask("put text 1"), StringComparison.Ordinal);
        Assert.Equal("OK", await program.AskWords("auth", "default", AccountsFixture.PortPassword, "put", "text", "1"));
    }

    [Theory]
    [InlineData("user")]
    [InlineData("password")]
    [InlineData("password-file")]
    [InlineData("ca-file")]
    [InlineData("certificate-file")]
    [InlineData("key-file")]
    public void A_plugin_refuses_credentials_without_contact_points(string setting)
    {
        var clients = SharedClients.Of(node.Node.Disk.ActorSystem);
        var section = ConfigurationFactory.ParseString($"{setting} = swordfish");

        var refusal = Assert.Throws<ConfigurationException>(() => clients.For(section));

        Assert.Contains(setting, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("swordfish", refusal.Message, StringComparison.Ordinal);
    }
}
