using Akka.Configuration;
using Akka.Hosting;
using KvStore.Coordination;
using KvStore.Node;
using KvStore.Persistence;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests;

/// <summary>Tests how options combine with the application's HOCON, and that neither hides data silently.</summary>
public sealed class HoconSpec
{
    private const string Journal = KvPersistence.JournalId, Lease = KvLease.ConfigPath;

    private static readonly (string Path, string Value)[] Own =
    [
        ("kv-store.storage.directory", "elsewhere"), ("kv-store.cluster.initial-nodes", "5"),
        ("kv-store.cluster.join-automatically", "on"), ("kv-store.listeners.console.enabled", "on"),
        ("kv-store.listeners.http.port", "8080"), ("kv-store.listeners.resp.host", "127.0.0.2"), ("kv-store.tls.ca", "ca.pem"),
        ($"{Journal}.bucket", "events"), ($"{Journal}.slices", "2"), ($"{Journal}.all-events", "off"),
        ($"{Journal}.timeout", "7s"), ($"{Journal}.serializer", "bytes"), ($"{Journal}.cluster-name", "store"),
        ($"{Lease}.bucket", "locks"), ($"{Lease}.heartbeat-timeout", "9s"), ($"{Lease}.heartbeat-interval", "1s"),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_option_that_is_not_set_leaves_the_setting_unchanged(bool isBound)
    {
        var config = WithOwn()
            .WithKvStore(Options(new KvStoreOptions { RedisPort = 1, Tls = new() }))
            .WithKvStorePersistence(Options(new KvStorePersistenceOptions { Cluster = new() { ContactPoints = ["a:1"] } }))
            .WithKvStoreLease(Options(new KvStoreLeaseOptions())).Current();
        Assert.Equal(Own, Own.Select(setting => (setting.Path, config.GetString(setting.Path))));

        T Options<T>(T options) => isBound ? Bound(options, "Rack", "east") : options;
    }

    [Fact]
    public void An_option_that_is_set_to_its_default_overrides_the_setting()
    {
        var config = WithOwn().WithKvStore(Bound(new KvStoreOptions(), "InitialNodes", "3"))
            .WithKvStorePersistence(new() { Bucket = "journal" }).Current();
        Assert.Equal((3, "journal"), (config.GetInt("kv-store.cluster.initial-nodes"), config.GetString($"{Journal}.bucket")));
    }

    [Fact]
    public void The_site_of_a_separate_cluster_reaches_the_journal_and_the_lease()
    {
        var cluster = Bound(new KvStoreClusterOptions { ContactPoints = ["a:1"] }, "Site", "east");
        var config = WithOwn().WithKvStorePersistence(new() { Cluster = cluster }).WithKvStoreLease(new() { Cluster = cluster })
            .Current();

        Assert.Equal(("east", "east"), (config.GetString($"{Journal}.site"), config.GetString($"{Lease}.site")));
    }

    [Fact]
    public void Defaults_that_the_application_has_added_do_not_count_as_its_settings()
    {
        var config = With(Kv.DefaultConfig()).WithKvStore().Current().GetConfig("kv-store");
        Assert.Equal(("kv-data", 0), (config.GetString("storage.directory"), config.GetInt("listeners.http.port")));
    }

    [Theory]
    [InlineData(true, Journal)]
    [InlineData(false, "sql")]
    public void Another_default_journal_is_replaced_or_kept_only_on_request(bool isDefault, string expected)
    {
        const string plugin = "akka.persistence.journal.plugin";

        var refusal = Assert.Throws<ArgumentException>(() => With($"{plugin} = sql").WithKvStorePersistence());
        var chosen = With($"{plugin} = sql").WithKvStorePersistence(new() { IsDefault = isDefault });

        Assert.Contains("Set IsDefault", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(expected, chosen.Current().GetString(plugin));
    }

    private static T Bound<T>(T options, string key, string value)
    {
        new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build().Bind(options);
        return options;
    }

    private static AkkaConfigurationBuilder WithOwn() =>
        With(string.Join('\n', Own.Select(setting => $"{setting.Path} = \"{setting.Value}\"")));

    private static AkkaConfigurationBuilder With(Config config) =>
        new AkkaConfigurationBuilder(new ServiceCollection(), "shop").AddHocon(config, HoconAddMode.Prepend);
}
