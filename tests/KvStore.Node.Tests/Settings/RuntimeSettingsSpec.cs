using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

/// <summary>
/// Tests the settings that Akka.NET reads. Most invalid values would otherwise end the process without naming their location.
/// </summary>
public sealed class RuntimeSettingsSpec
{
    [Theory]
    [InlineData("akka.cluster.log-info=maybe", "cannot be read: 'maybe' is not a number")]
    [InlineData("akka.cluster.gossip-interval=never", "cannot be read: 'never' is not a number")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size=big", "cannot be read: 'big' is not a number")]
    [InlineData("akka.actor.default-dispatcher.throughput=x", "cannot be read: 'x' is not a number")]
    [InlineData("akka.coordinated-shutdown.phases.service-stop.timeout=soon", "cannot be read: 'soon' is not a number")]
    [InlineData(
        "kv-store.storage.reader-dispatcher.fork-join-executor.parallelism-min=few", "cannot be read: 'few' is not a number")]
    [InlineData("akka.loglevel=verbose", "'verbose' is none of DEBUG, INFO, WARNING, ERROR, OFF")]
    [InlineData("kv-store.storage.writer-dispatcher.executor=mine", "'mine' is none of default-executor, fork-join-executor")]
    [InlineData("akka.actor.default-dispatcher.type=mine", "'mine' is none of Dispatcher, ")]
    [InlineData("akka.cluster.sharding.state-store-mode=disk", "'disk' is none of ddata, persistence")]
    [InlineData("akka.remote=5", "is a section, not a value")]
    [InlineData("akka=5", "is a section, not a value")]
    [InlineData("petabridge.cmd=on", "is a section, not a value")]
    [InlineData("kv-store.quorum=3", "is a section, not a value")]
    public void A_value_of_the_wrong_type_is_one_error_with_its_location(string given, string mistake)
    {
        var path = given.Split('=')[0];
        var reader = Load(given, "kv-store.cluster.seeds=[\"h:1\"]").NewReader();
        NodeSettings.Read(reader);
        Assert.StartsWith(
            $"--set {path}: {path}: {mistake}", Assert.Single(Assert.Throws<SettingsException>(reader.ThrowIfAny).Mistakes),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("akka.cluster.log-info", "Yes", "on")]
    [InlineData("akka.cluster.log-info", "FALSE", "off")]
    [InlineData("akka.remote.dot-netty.tcp.connection-timeout", "3 sec", "3s")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size", "26 mb", "26MB")]
    [InlineData("akka.stdout-loglevel", "warn", "WARNING")]
    // Settings that accept more forms than their default suggests.
    [InlineData("akka.log-dead-letters", "10", "10")]
    [InlineData("akka.cluster.down-removal-margin", "5s", "5s")]
    [InlineData("akka.remote.dot-netty.tcp.reuse-address", "off-for-windows", "off-for-windows")]
    [InlineData("akka.actor.default-dispatcher.executor", "Some.Executor, Some", "Some.Executor, Some")]
    [InlineData("akka.actor.internal-dispatcher", "akka.actor.default-dispatcher", "akka.actor.default-dispatcher")]
    public void A_value_is_put_into_the_form_that_Akka_reads(string path, string given, string expected)
    {
        var configuration = Load($"{path}={given}");
        configuration.NewReader().ThrowIfAny();
        Assert.Equal(expected, configuration.Settings.GetString(path));
    }

    [Fact]
    public void A_list_may_be_given_as_one_text() =>
        Assert.Equal(["storage", "fast"], Load("akka.cluster.roles=storage, fast").Settings.GetStringList("akka.cluster.roles"));

    [Fact]
    public void A_setting_that_only_Akka_validates_is_named_when_Akka_fails_to_start() =>
        Assert.Equal(
            ["--set akka.actor.provider"],
            Load("akka.actor.provider=foo", "akka.remote.dot-netty.tcp.port=1", "kv-store.quorum.r=1").Unchecked);

    private static NodeConfiguration Load(params string[] given) => NodeConfiguration.Load(null, [], given);
}
