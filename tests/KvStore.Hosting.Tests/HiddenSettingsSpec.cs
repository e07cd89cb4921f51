using Akka.Configuration;
using Akka.Hosting;
using KvStore.Node;
using KvStore.Node.Settings;

namespace KvStore.Hosting.Tests;

/// <summary>Tests that a host does not start without the settings that the application has appended below the defaults.</summary>
public sealed class HiddenSettingsSpec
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
    [InlineData(RedisPassword, Secret, false)]
    [InlineData("kv-store.cluster.policy", "strong", false)]
    [InlineData("kv-store.cluster.secret", $"{Secret}-battery-staple", false)]
    [InlineData("kv-store.accounts.min-password-length", "20", false)]
    [InlineData("kv-store.storage.directory", "elsewhere", false)]
    [InlineData("kv-store.listeners.http.port", "8080", false)]
    public async Task A_setting_that_is_appended_after_the_node_fails_the_start(string path, string value, bool opensPort)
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
    [InlineData(HoconAddMode.Prepend, null, Secret)]
    [InlineData(HoconAddMode.Append, "from-the-option", "from-the-option")]
    public async Task A_node_starts_if_a_password_applies(HoconAddMode mode, string? option, string expected)
    {
        await using var group = GroupWith($"{RedisPassword} = {Secret}", mode);
        group[0].Options!.RedisPort = 0;
        group[0].Options!.Password = option;

        await group[0].Start();
        Assert.Equal(expected, group[0].System.Settings.Config.GetString(RedisPassword));
    }

    [Fact]
    public async Task A_node_starts_with_an_appended_copy_of_the_defaults_and_with_a_setting_that_equals_them()
    {
        var hocon = ConfigurationFactory.ParseString("kv-store.quorum.sloppy = true, shop.name = x")
            .WithFallback(Kv.DefaultConfig());
        await using var group = GroupWith(hocon, HoconAddMode.Append);

        await group[0].Start();

        Assert.Equal(0, group[0].System.Settings.Config.GetInt("kv-store.listeners.http.port"));
    }

    [Theory]
    [InlineData("akka.persistence.journal.kvstore.bucket", "events")]
    [InlineData("akka.persistence.journal.kvstore.contact-points", "[\"192.0.2.1:4053\"]")]
    [InlineData($"{Coordination.KvLease.ConfigPath}.bucket", "locks")]
    public async Task A_setting_that_is_appended_after_a_plugin_fails_the_start(string path, string value)
    {
        await using var group = new HostGroup(1)
        {
            Application = (akka, _) => akka.WithKvStorePersistence().WithKvStoreLease()
                .AddHocon($"{path} = {value}", HoconAddMode.Append),
        };
        group[0].Options = new KvStoreOptions { InMemory = true, InitialNodes = 2 };

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(group[0].Start);
        Assert.StartsWith(path, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>A node that waits for a second one starts quickly, because it opens no partition.</summary>
    private static HostGroup GroupWith(Config hocon, HoconAddMode mode)
    {
        var group = new HostGroup(1) { Application = (akka, _) => akka.AddHocon(hocon, mode) };
        group[0].Options = new KvStoreOptions { InMemory = true, InitialNodes = 2 };
        return group;
    }
}
