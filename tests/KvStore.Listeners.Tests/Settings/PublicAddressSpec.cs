using System.Net;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>Tests the addresses that nodes advertise to clients.</summary>
public sealed class PublicAddressSpec
{
    [Theory]
    [InlineData("", "127.0.0.1:6380", "127.0.0.1", "127.0.0.1:6380")]
    [InlineData("", "10.0.0.7:6380", "n1.example.org", "10.0.0.7:6380")]
    [InlineData("", "0.0.0.0:6380", "n1.example.org", "n1.example.org:6380")]
    [InlineData("", "[::]:6380", "fe80::7", "[fe80::7]:6380")]
    [InlineData("", "127.0.0.1:6380", "10.0.0.7", "")]
    [InlineData("", "[::1]:6380", "localhost", "[::1]:6380")]
    [InlineData("kv.example.org", "127.0.0.1:6380", "10.0.0.7", "kv.example.org:6380")]
    [InlineData("kv.example.org:7001", "0.0.0.0:6380", "10.0.0.7", "kv.example.org:7001")]
    [InlineData("[2001:db8::1]:7001", "0.0.0.0:6380", "10.0.0.7", "[2001:db8::1]:7001")]
    public void The_public_address_is_the_configured_one_or_else_the_one_that_other_nodes_see(
        string given, string listener, string node, string announced)
    {
        Assert.True(PublicAddress.TryParse(given, out var address));
        Assert.Equal(announced, address.Of(IPEndPoint.Parse(listener), node));
    }

    [Theory]
    [InlineData("http://kv.example.org")]
    [InlineData("kv.example.org:")]
    [InlineData("kv.example.org:0")]
    [InlineData("kv.example.org:70000")]
    [InlineData("2001:db8::1")]
    [InlineData(" ")]
    public void An_invalid_address_is_an_error(string given)
    {
        var settings = ConfigurationFiles.Parse($"kv-store.listeners.resp.public-address = \"{given}\"")
            .WithFallback(ConfigurationFiles.Reference);
        Assert.StartsWith(
            $"kv-store.listeners.resp.public-address: '{given}' is not of the form HOST or HOST:PORT",
            Assert.Single(Assert.Throws<SettingsException>(() => TestListeners.Read(settings)).Mistakes),
            StringComparison.Ordinal);
    }
}
