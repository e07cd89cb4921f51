using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using KvStore.Core.Identity;
using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

/// <summary>Tests the effect of <see cref="Kv.DefaultConfig"/> on an application's actor system.</summary>
public sealed partial class EmbeddedConfigurationSpec
{
    private const string Seeds = "akka.cluster.seed-nodes = [\"akka.tcp://shop@127.0.0.1:1\"]";

    [Fact]
    public void The_embedded_configuration_changes_exactly_the_settings_that_the_manual_lists()
    {
        var changed = ValuesOf(Kv.DefaultConfig()).Except(ValuesOf(ConfigurationFiles.WithAkkaExtensions(Config.Empty)))
            .Select(setting => setting.Path).Where(path => !path.StartsWith("kv-store.", StringComparison.Ordinal)).ToList();
        var listed = File.ReadLines(Manual()).Where(line => line.StartsWith("| `akka.", StringComparison.Ordinal))
            .SelectMany(row => Code().Matches(row.Split('|')[1])).Select(code => code.Groups[1].Value).ToList();

        Assert.All(changed, path => Assert.Contains(listed, row => IsUnder(path, row)));
        Assert.All(listed, row => Assert.Contains(changed, path => IsUnder(path, row)));
    }

    [Fact]
    public void The_embedded_configuration_has_every_setting_of_the_store_and_takes_none_from_a_standalone_node()
    {
        Assert.All(KnownSettings.All, path => Assert.True(Kv.DefaultConfig().HasPath(path), path));
        Assert.Empty(ValuesOf(ConfigurationFiles.ParseReference()).Except(ValuesOf(ConfigurationFiles.Reference)));
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData(false, "")]
    [InlineData(true, Seeds)]
    public void A_program_with_its_own_cluster_keeps_the_split_brain_resolver(bool? joinsByItself, string own)
    {
        using var system = Create(joinsByItself, $"{own}\nakka.cluster.split-brain-resolver.stable-after = 33s");
        var provider = Cluster.Get(system).DowningProvider;
        Assert.Equal("Akka.Cluster.SBR.SplitBrainResolver", provider.DowningActorProps!.Type.FullName);
        Assert.Equal(TimeSpan.FromSeconds(33), provider.DownRemovalMargin);
    }

    /// <summary>The node closes associations that the program shares, and Akka.Remote then drops messages for a while.</summary>
    [Fact]
    public void A_closed_association_reopens_before_the_failure_detector_suspects_the_member()
    {
        using var system = Create(joinsByItself: false, "");
        var cluster = Cluster.Get(system).Settings;
        var gate = system.Settings.Config.GetTimeSpan("akka.remote.retry-gate-closed-for");
        Assert.True(gate + cluster.HeartbeatInterval < cluster.FailureDetectorConfig.GetTimeSpan("acceptable-heartbeat-pause"));
    }

    [Fact]
    public void A_program_keeps_the_downing_provider_that_it_names()
    {
        using var system = Create(
            joinsByItself: true, "akka.cluster.downing-provider-class = \"Akka.Cluster.NoDowning, Akka.Cluster\"");
        Assert.IsType<NoDowning>(Cluster.Get(system).DowningProvider);
    }

    [Fact]
    public void In_a_cluster_that_the_node_forms_no_member_is_downed_for_being_unreachable()
    {
        using var system = Create(joinsByItself: true, "");
        Assert.Equal(typeof(RingDowningActor), Cluster.Get(system).DowningProvider.DowningActorProps!.Type);
    }

    private static ActorSystem Create(bool? joinsByItself, string own)
    {
        var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString($$"""
            {{own}}
            akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp.port = 0, coordinated-shutdown.run-by-actor-system-terminate = off }
            """).WithFallback(Kv.DefaultConfig())));
        if (joinsByItself is { } joins)
            setup = setup.And(new KvSetup { Startup = new NodeStartup(NodeId.None) { JoinsByItself = joins } });
        return ActorSystem.Create("shop", setup);
    }

    private static bool IsUnder(string path, string section) =>
        path == section || path.StartsWith(section + ".", StringComparison.Ordinal);

    private static IEnumerable<(string Path, string Value)> ValuesOf(Config config) => ValuesOf(config.Root.GetObject(), "");

    private static IEnumerable<(string Path, string Value)> ValuesOf(HoconObject section, string prefix) =>
        section.Items.SelectMany(item =>
            item.Value.IsObject()
                ? ValuesOf(item.Value.GetObject(), $"{prefix}{item.Key}.")
                : [(prefix + item.Key, item.Value.ToString())]);

    private static string Manual([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "clients", "embedding.md");

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
