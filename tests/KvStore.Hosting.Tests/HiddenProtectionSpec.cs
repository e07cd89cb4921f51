using Akka.Configuration;
using Akka.Hosting;
using KvStore.Node;
using KvStore.Node.Settings;

namespace KvStore.Hosting.Tests;

/// <summary>Tests that a node does not serve without protection that the application has appended below its defaults.</summary>
public sealed class HiddenProtectionSpec
{
    private const string RedisPassword = "kv-store.listeners.resp.password", Secret = "correct-horse";

    [Theory]
    [InlineData(RedisPassword, Secret, true)]
    [InlineData("kv-store.listeners.http.password", Secret, true)]
    [InlineData("petabridge.cmd.password", Secret, true)]
    [InlineData("kv-store.tls.certificate", "node.pem", true)]
    [InlineData("kv-store.tls.client-certificates", "required", true)]
    [InlineData("kv-store.tls.client-ca", "clients.pem", true)]
    [InlineData("kv-store.accounts.default", "off", false)]
    public async Task Protection_that_is_appended_after_the_node_fails_the_start(string path, string value, bool opensPort)
    {
        await using var group = GroupWith($"{path} = {value}", HoconAddMode.Append);
        group[0].Options!.RedisPort = opensPort ? 0 : null;

        var refusal = await Assert.ThrowsAsync<SettingsException>(group[0].Start);
        Assert.StartsWith(path, Assert.Single(refusal.Mistakes), StringComparison.Ordinal);
        Assert.Contains("HoconAddMode.Prepend", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_appended_password_fails_the_start_even_if_its_HOCON_includes_the_defaults()
    {
        var hocon = ConfigurationFactory.ParseString($"{RedisPassword} = {Secret}").WithFallback(Kv.DefaultConfig());
        await using var group = GroupWith(hocon, HoconAddMode.Append);
        group[0].Options!.RedisPort = 0;

        var refusal = await Assert.ThrowsAsync<SettingsException>(group[0].Start);
        Assert.StartsWith(RedisPassword, Assert.Single(refusal.Mistakes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(HoconAddMode.Prepend, null, true, Secret)]
    [InlineData(HoconAddMode.Append, "from-the-option", true, "from-the-option")]
    [InlineData(HoconAddMode.Append, null, false, "")]
    public async Task A_node_starts_if_a_password_applies_or_no_port_needs_one(
        HoconAddMode mode, string? option, bool opensPort, string expected)
    {
        await using var group = GroupWith($"{RedisPassword} = {Secret}", mode);
        group[0].Options!.RedisPort = opensPort ? 0 : null;
        group[0].Options!.Password = option;

        await group[0].Start();
        Assert.Equal(expected, group[0].System.Settings.Config.GetString(RedisPassword));
    }

    /// <summary>A node that waits for a second one starts quickly, because it opens no partition.</summary>
    private static HostGroup GroupWith(Config hocon, HoconAddMode mode)
    {
        var group = new HostGroup(1) { Application = (akka, _) => akka.AddHocon(hocon, mode) };
        group[0].Options = new KvStoreOptions { InMemory = true, InitialNodes = 2 };
        return group;
    }
}
