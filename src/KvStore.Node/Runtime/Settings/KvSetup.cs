using Akka.Actor.Setup;
using KvStore.Core.Identity;
using KvStore.Node.Settings;

namespace KvStore.Node;

/// <summary>
/// Programmatic options for the store in an actor system: <c>ActorSystemSetup.Create(BootstrapSetup..., new KvSetup {...})</c>.
/// Without it, the node uses its configured id and leaves joining the Akka cluster to the application.
/// </summary>
public sealed class KvSetup : Setup
{
    /// <summary>Settings that were already read, or null to read them from the system's configuration.</summary>
    internal NodeSettings? Settings { get; init; }

    public NodeStartup Startup { get; init; } = new(NodeId.None) { JoinsByItself = false };
}
