using Akka.Configuration;
using KvStore.Http.Palettes;
using KvStore.Node.Settings;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>Tests the console's address and the credentials that it requires.</summary>
public sealed class ConsoleSettingsSpec
{
    [Fact]
    public void The_console_listens_on_loopback_and_can_be_disabled()
    {
        Assert.Equal("127.0.0.1:9110", $"{TestListeners.Read(With("")).Console}");
        Assert.Null(TestListeners.Read(With("kv-store.listeners.console.enabled = off")).Console);
    }

    [Fact]
    public void A_non_loopback_address_is_refused()
    {
        var refused = Assert.Throws<SettingsException>(() => TestListeners.Read(With("petabridge.cmd.host = \"0.0.0.0\"")));
        Assert.Contains(
            "petabridge.cmd.host: 0.0.0.0 is not loopback, and the console has no TLS", refused.Message,
            StringComparison.Ordinal);
        var allowed = TestListeners.Read(With("petabridge.cmd.host = \"0.0.0.0\", kv-store.listeners.insecure = on"));
        Assert.Equal("petabridge.cmd (0.0.0.0:9110): no TLS is required", Assert.Single(allowed.Exposed));
        Assert.False(allowed.ProtectsConsole);
    }

    [Fact]
    public void A_non_loopback_address_with_TLS_also_needs_a_password_even_if_other_ports_check_certificates()
    {
        const string secured = """
            petabridge.cmd.host = "0.0.0.0"
            kv-store.tls { certificate = node.pem, key = node.key, ca = ca.pem, client-certificates = required }

            """;

        var refused = Assert.Throws<SettingsException>(() => TestListeners.Read(With(secured)));

        Assert.Contains("the console has no password", refused.Message, StringComparison.Ordinal);
        Assert.True(TestListeners.Read(With(secured + "petabridge.cmd.password = x")).ProtectsConsole);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("kv-store.listeners.resp.password = \"a \\\"b\\\" \\\\ c\"", "a \"b\" \\ c")]
    [InlineData("kv-store.listeners.resp.password = x, petabridge.cmd.password = y", "y")]
    public void The_console_requires_the_password_of_the_Redis_listener_unless_it_has_its_own(string settings, string password)
    {
        var config = With(settings);
        Assert.Equal(password, ConsoleListener.PasswordOf(config, TestListeners.Read(config)));
    }

    private static Config With(string settings) =>
        ConfigurationFactory.ParseString(settings).WithFallback(ConfigurationFiles.Reference);
}
