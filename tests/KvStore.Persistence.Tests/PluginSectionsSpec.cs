using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Persistence;

namespace KvStore.Persistence.Tests;

/// <summary>An application may copy single sections of <see cref="KvPersistence.DefaultConfig"/> to ids of its own.</summary>
[Collection(nameof(SharedCluster))]
public sealed class PluginSectionsSpec(SharedCluster cluster) : PluginSpec(cluster.Nodes)
{
    [Fact]
    public async Task The_plugins_need_no_settings_outside_their_own_sections()
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = ERROR
            akka.test.single-expect-default = 60s
            akka.persistence { journal.plugin = events, snapshot-store.plugin = snapshots }
            events { contact-points = ["{{Cluster.ContactPoints[0]}}"], bucket = {{Bucket}} }
            snapshots.write-plugin = events
            """)
            .WithFallback(CopyOf(KvPersistence.JournalId, "events"))
            .WithFallback(CopyOf(KvPersistence.SnapshotStoreId, "snapshots"));
        var system = ActorSystem.Create("sections", config);
        Sys.RegisterOnTermination(() => system.Terminate());

        Assert.IsType<WriteMessageSuccess>(Assert.Single(await Send(system, Atomic("a", 1, "event"))));
        var save = new SaveSnapshot(new SnapshotMetadata("a", 1, DateTime.UtcNow), "state");
        Assert.IsType<SaveSnapshotSuccess>(await PluginsOf(system).SnapshotStoreFor("").Ask(save, RemainingOrDefault));
    }

    private static Config CopyOf(string section, string id)
    {
        var root = new HoconValue();
        root.AppendValue(new HoconObject { Items = { [id] = KvPersistence.DefaultConfig().GetConfig(section).Root } });
        return new Config(new HoconRoot(root));
    }
}
