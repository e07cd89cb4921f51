using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using KvStore.Client;
using KvStore.Node.Settings;

namespace KvStore.TestSupport.InProcess;

/// <summary>Three nodes with the settings of standalone servers, which also form an Akka.NET cluster.</summary>
public sealed class SmallCluster : ClusterFixture
{
    /// <summary>Options for tests that are not about timing, so that requests do not time out on an overloaded machine.</summary>
    internal static readonly KvClientOptions WithLongTimeouts =
        HangGuard.ClientOptions with { AttemptTimeout = TimeSpan.FromSeconds(5), MaxAttempts = 12 };

    private const string Settings = """
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.remote.flush-wait-on-shutdown = 10ms
        akka.cluster { seed-node-timeout = 1s, periodic-tasks-initial-delay = 200ms }
        """;

    /// <summary>Text requests run through the node's own client, so it gets long timeouts too.</summary>
    protected override ActorSystem NewSystem(Config port, Config defaults, Setup network) => TestNodes.NewSystem(
        "kv", port.WithFallback(Settings).WithFallback(ConfigurationFiles.Reference), network,
        new KvClientSetup(WithLongTimeouts));
}
