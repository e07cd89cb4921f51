using System.Runtime.CompilerServices;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace KvStore.Client.Tests;

/// <summary>Tests the effect of <see cref="KvClient.Configuration"/> on an application's actor system.</summary>
public sealed class ConfigurationSpec
{
    [Fact]
    public void The_client_configuration_changes_only_settings_that_the_manual_lists()
    {
        var manual = File.ReadAllText(Manual());
        var ofAkka = ClusterClientReceptionist.DefaultConfig().WithFallback(DistributedPubSub.DefaultConfig());
        var changed = ValuesOf(KvClient.Configuration).Except(ValuesOf(ofAkka))
            .Where(setting => !setting.Path.StartsWith("akka.actor.serializ", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(changed);
        Assert.All(changed, setting => Assert.Contains($"| `{setting.Path}` |", manual, StringComparison.Ordinal));
    }

    private static IEnumerable<(string Path, string Value)> ValuesOf(Config config) => ValuesOf(config.Root.GetObject(), "");

    private static IEnumerable<(string Path, string Value)> ValuesOf(HoconObject section, string prefix) =>
        section.Items.SelectMany(item =>
            item.Value.IsObject()
                ? ValuesOf(item.Value.GetObject(), $"{prefix}{item.Key}.")
                : [(prefix + item.Key, item.Value.ToString())]);

    private static string Manual([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "clients", "dotnet.md");
}
