using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;

namespace KvStore.TestSupport.InProcess;

/// <summary>Nodes for tests: real actors and a real engine, small, with their files in memory.</summary>
internal static class TestNodes
{
    /// <summary>A cluster of one, which keeps one copy.</summary>
    public const string Alone = """
        kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
        kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
        kv-store.quorum { n = 1, r = 1, w = 1 }
        """;

    /// <summary>The timeouts only guard against hangs. The simulator tests the default ones, in virtual time.</summary>
    private static readonly Config Small = ConfigurationFactory.ParseString("""
        kv-store.cluster.partitions = 64
        kv-store.storage { directory = "/data", memtable-bytes = 1 MiB, cache-bytes = 4 MiB, reserve-bytes = 0 b }
        kv-store.timeouts { request = 30s, replica = 30s }
        akka.actor.provider = local
        """);

    /// <summary>
    /// Returns a node's full configuration: the test's settings, over small storage and no network, over the defaults.
    /// </summary>
    public static Config ConfigOf(string text) =>
        ConfigurationFactory.ParseString(text).WithFallback(Small).WithFallback(ConfigurationFiles.Reference);

    /// <summary>Creates an actor system that logs to the <see cref="NodeLog"/> instead of the console.</summary>
    public static ActorSystem NewSystem(string name, Config config, params Setup[] setups)
    {
        var logged = ConfigurationFactory.ParseString("akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }");
        var system = ActorSystem.Create(
            name, ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(logged.WithFallback(config)), .. setups]));
        NodeLog.Current.Follow(system);
        return system;
    }

    /// <summary>Starts a node in a system that was configured with <see cref="ConfigOf"/>.</summary>
    /// <param name="system">The actor system.</param>
    /// <param name="init">Whether the cluster is new.</param>
    /// <param name="files">The node's disk; null for an empty one.</param>
    /// <param name="buckets">The buckets of the new cluster; null for the default one.</param>
    public static Task<KvNode> Start(
        ActorSystem system, bool init = true, IFileSystem? files = null, BucketCatalogue? buckets = null) =>
        KvNode.Start(system, NodeSettings.Read(system.Settings.Config),
            new NodeStartup(NodeId.None) { Init = init, FileSystem = files ?? new MemoryFileSystem(), Buckets = buckets });
}
