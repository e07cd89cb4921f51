using Akka.Configuration;
using KvStore.Core.Links;
using KvStore.Core.Replication;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Redis.Server;
using KvStore.Server.Kubernetes;
using KvStore.Server.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>Checks that hocon/reference.conf and the typed settings match, in both directions.</summary>
public sealed class ReferenceSpec
{
    private readonly SettingsReader _reader = new(
        ConfigurationFactory.ParseString("kv-store.cluster.members = [\"6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053\"]")
            .WithFallback(ConfigurationFiles.Reference));

    public ReferenceSpec()
    {
        NodeSettings.Read(_reader);
        ListenerSettings.Read(_reader);
        ProcessSettings.Read(_reader);
        KubernetesSettings.Read(_reader, hostName: "");
        TlsSettings.Read(_reader, "");
    }

    [Fact]
    public void Every_key_of_the_reference_is_read_into_a_typed_setting() =>
        Assert.Empty(KnownSettings.All.Except(_reader.PathsRead));

    [Fact]
    public void Every_typed_setting_has_its_default_in_the_reference() =>
        Assert.DoesNotContain(_reader.PathsRead.Except(KnownSettings.All), path => !ConfigurationFiles.Reference.HasPath(path));

    [Fact]
    public void The_defaults_are_in_their_own_ranges() => _reader.ThrowIfAny();

    /// <summary>Any value is either accepted or listed among the errors.</summary>
    [Theory]
    [InlineData("\"\"")]
    [InlineData("99999999999999999999")]
    public void No_value_of_any_setting_causes_more_than_a_configuration_error(string value)
    {
        var file = Path.GetTempFileName();
        foreach (var path in KnownSettings.All)
        {
            File.WriteAllText(file, $"{path} = {value}");
            var reader = NodeConfiguration.Load(file, [], []).NewReader();
            NodeSettings.Read(reader);
            ListenerSettings.Read(reader);
            ProcessSettings.Read(reader);
            TlsSettings.Read(reader, "");
            Assert.Throws<SettingsException>(reader.ThrowIfAny);
        }
        File.Delete(file);
    }

    [Theory]
    [Trait("Run", "Release")]
    [InlineData("\"?\"")]
    [InlineData("-1")]
    [InlineData("1e999")]
    [InlineData("99999999999999999999 days")]
    [InlineData("99999999999999999999.5 GiB")]
    [InlineData("NaN")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("[[1], { a = 1 }]")]
    [InlineData("{ a = 1 }")]
    public void Further_values_cause_only_configuration_errors(string value) =>
        No_value_of_any_setting_causes_more_than_a_configuration_error(value);

    [Fact]
    public void The_thread_scheduling_setting_has_two_valid_values()
    {
        var reader = new SettingsReader(ConfigurationFactory.ParseString("kv-store.process.scheduling = fifo"));
        ProcessSettings.Read(reader);
        Assert.Contains(
            "'fifo' is neither batch nor normal", Assert.Throws<SettingsException>(reader.ThrowIfAny).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("my_cluster")]
    [InlineData("-kv")]
    [InlineData("")]
    [InlineData("käse")]
    public void A_cluster_has_a_name_that_an_actor_system_takes(string name)
    {
        var reader = new SettingsReader(
            ConfigurationFactory.ParseString($"kv-store.cluster.name = \"{name}\"").WithFallback(ConfigurationFiles.Reference));
        ProcessSettings.Read(reader);
        Assert.StartsWith($"kv-store.cluster.name: '{name}' is not a cluster name",
            Assert.Single(Assert.Throws<SettingsException>(reader.ThrowIfAny).Mistakes), StringComparison.Ordinal);
        Assert.ThrowsAny<ArgumentException>(() => Akka.Actor.ActorSystem.Create(name));
    }

    [Fact]
    public void A_value_of_the_largest_size_that_may_be_set_has_room_at_every_listener()
    {
        Assert.True(LimitSettings.LargestString < new RespLimits().MaxArgumentBytes, "a Redis argument is too small");
        Assert.True(LimitSettings.LargestValue < new ReplicaOptions().MaxObjectBytes, "a key with its siblings is too small");
        Assert.True(3 * LimitSettings.LargestString < WireLimits.MaxState, "three sides of a split cannot be joined");
        Assert.True(4 * new ReplicaOptions().MaxObjectBytes < WireLimits.MaxState, "a state on the wire is too small");
        Assert.True(WireLimits.MaxState < new EngineOptions().MaxValueBytes, "a record of the engine is too small");
        Assert.True(WireLimits.MaxState + WireLimits.MaxPart < new LinkOptions().MaxBytes, "a line is too small");
        var frame = ConfigurationFiles.Reference.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size");
        Assert.True(WireLimits.MaxState + WireLimits.MaxContext < frame, "a frame of remoting is too small");
    }

    [Fact]
    public void A_larger_value_than_every_listener_takes_cannot_be_set()
    {
        var config = ConfigurationFactory.ParseString("""
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            kv-store.limits.value-bytes = 9 MiB
            """);
        var refused = Assert.Throws<SettingsException>(
            () => NodeSettings.Read(config.WithFallback(ConfigurationFiles.Reference)));
        Assert.Contains(
            "kv-store.limits.value-bytes: 9437184 is out of range. It must be from 1 to 8388608", refused.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_list_of_known_settings_is_not_trivially_short() =>
        Assert.True(KnownSettings.All.Count > 40, $"{KnownSettings.All.Count} settings are too few to be all");
}
