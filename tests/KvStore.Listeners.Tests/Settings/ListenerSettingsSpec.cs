using KvStore.Node.Settings;
using KvStore.Ports.Settings;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>Tests which listeners may be exposed, and under which conditions.</summary>
public sealed class ListenerSettingsSpec
{
    private const string Tls = "kv-store.tls { certificate = c, key = k, ca = a }";

    [Theory]
    [InlineData(
        "kv-store.listeners.resp.host = 0.0.0.0", "resp", "no TLS (", "no authentication (kv-store.listeners.resp.password, or")]
    [InlineData(
        "kv-store.listeners.http.host = 10.0.0.7", "http", "no TLS (", "no authentication (kv-store.listeners.http.password, or")]
    [InlineData(
        "kv-store.listeners.http { host = \"::\", password = p }", "http",
        "no TLS (kv-store.tls.certificate, key and ca). Set that", "")]
    [InlineData(Tls + "\nkv-store.listeners.http { host = \"::\" }", "http", "this port has no authentication (", "")]
    public void A_listener_beyond_this_machine_that_lacks_something_stops_the_start_and_says_what(
        string settings, string listener, string one, string two)
    {
        var mistake = Assert.Single(Assert.Throws<SettingsException>(() => Read(settings)).Mistakes);
        Assert.StartsWith($"kv-store.listeners.{listener}.host: ", mistake, StringComparison.Ordinal);
        Assert.Contains("is not loopback", mistake, StringComparison.Ordinal);
        Assert.Contains(one, mistake, StringComparison.Ordinal);
        Assert.Contains(two, mistake, StringComparison.Ordinal);
        Assert.Contains("kv-store.listeners.insecure = on", mistake, StringComparison.Ordinal);
        Assert.StartsWith(
            $"kv-store.listeners.{listener} (", Assert.Single(Read($"{settings}\nkv-store.listeners.insecure = on").Exposed),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("kv-store.listeners { insecure = on, resp.host = \"::1\", http.host = 127.0.0.2 }")]
    [InlineData(Tls + "\nkv-store.listeners { resp { host = 0.0.0.0, password = p }, http { host = 0.0.0.0, password = q } }")]
    [InlineData(Tls + "\nkv-store { tls.client-certificates = required, listeners { resp.host = 0.0.0.0, http.host = \"::\" } }")]
    public void A_listener_on_loopback_or_with_TLS_and_authentication_needs_no_insecure_setting(string settings) =>
        Assert.Empty(Read(settings).Exposed);

    [Theory]
    [InlineData("kv-store.listeners.resp.port = 99999", "kv-store.listeners.resp.port: 99999 is out of range")]
    [InlineData("kv-store.listeners.http.port = -1", "kv-store.listeners.http.port: -1 is out of range")]
    [InlineData("kv-store.listeners.resp.port = null", "kv-store.listeners.resp.port: cannot be read")]
    public void An_invalid_port_is_listed_with_the_other_errors(string settings, string mistake) =>
        Assert.StartsWith(
            mistake, Assert.Single(Assert.Throws<SettingsException>(() => Read(settings)).Mistakes), StringComparison.Ordinal);

    [Theory]
    [InlineData(
        "kv-store.listeners { resp.port = 7000, http.port = 7000 }",
        "kv-store.listeners.http.port: 7000 is also kv-store.listeners.resp.port")]
    [InlineData(
        "kv-store.listeners.resp.port = 4053", "kv-store.listeners.resp.port: 4053 is also akka.remote.dot-netty.tcp.port")]
    [InlineData(
        "kv-store.listeners.resp.cluster { enabled = on, port = 6380 }",
        "kv-store.listeners.resp.cluster.port: 6380 is also kv-store.listeners.resp.port")]
    [InlineData(
        "akka.remote.dot-netty.tcp { hostname = \"\", port = 8080 }",
        "kv-store.listeners.http.port: 8080 is also akka.remote.dot-netty.tcp.port")]
    public void Two_listeners_cannot_share_a_port(string settings, string mistake) =>
        Assert.StartsWith(
            mistake, Assert.Single(Assert.Throws<SettingsException>(() => Read(settings)).Mistakes), StringComparison.Ordinal);

    [Theory]
    [InlineData("kv-store.listeners { resp.port = 0, http.port = 0 }")]
    [InlineData("kv-store.listeners { resp { host = 127.0.0.2, port = 7000 }, http.port = 7000 }")]
    [InlineData("akka.remote.dot-netty.tcp { hostname = n1.example.org, port = 8080 }")]
    [InlineData("petabridge.cmd.port = 8080")]
    public void The_same_port_on_two_addresses_is_allowed(string settings) => Read(settings);

    private static ListenerSettings Read(string settings) =>
        TestListeners.Read(ConfigurationFiles.Parse(settings).WithFallback(ConfigurationFiles.Reference));
}
