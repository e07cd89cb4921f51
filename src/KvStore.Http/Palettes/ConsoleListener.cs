using Akka.Actor;
using Akka.Configuration;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Ports.Keys;
using KvStore.Ports.Security;
using KvStore.Ports.Settings;
using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Cluster.Sharding;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Remote;

namespace KvStore.Http.Palettes;

/// <summary>Sets up a node's operator console, with the cluster palettes and the node's own.</summary>
internal static class ConsoleListener
{
    /// <summary>The defaults of <see cref="ConsoleSettings.Section"/>, for an application that embeds a node.</summary>
    public static Config Defaults => ConsoleSection.DefaultsFrom(ConfigurationFiles.Reference);

    /// <summary>
    /// Returns the console's own password, or else that of the Redis port. A console host without password support requires none,
    /// and listens on loopback.
    /// </summary>
    public static string PasswordOf(Config settings, ListenerSettings listeners) =>
        ConsoleSection.PasswordIn(settings) is { Length: > 0 } own ? own : listeners.Resp.Password;

    /// <summary>
    /// Registers the actor system's palettes. Call it before any peer connects, so that the console sees every association.
    /// </summary>
    /// <param name="system">The node's actor system.</param>
    /// <param name="isProtected">Whether the console must admit nobody before <see cref="Open"/> has secured it.</param>
    public static void Prepare(ActorSystem system, bool isProtected = false)
    {
        var console = PetabridgeCmd.Get(system);
        // An application starts the console itself while its node is starting. It would then be open without TLS or accounts.
        if (isProtected) ConsoleAccounts.RefuseAll(console);
        console.RegisterCommandPalette(ClusterCommands.Instance);
        console.RegisterCommandPalette(ClusterShardingCommands.Instance);
        console.RegisterCommandPalette(RemoteCommands.Instance);
    }

    /// <summary>
    /// Starts the console. If its port is unavailable, the console host logs that and the node runs without it.
    /// </summary>
    /// <param name="system">The node's actor system.</param>
    /// <param name="node">The node.</param>
    /// <param name="address">The node's remoting address.</param>
    /// <param name="spaces">The node's keys.</param>
    /// <param name="tls">The listeners' certificates; null without TLS.</param>
    /// <param name="listeners">The settings. A protected console requires a login, and TLS from other machines.</param>
    public static void Open(
        ActorSystem system, KvNode node, Address address, KeySpaces spaces, ListenerTls? tls, ListenerSettings listeners)
    {
        var console = PetabridgeCmd.Get(system);
        console.RegisterCommandPalette(new KvPalette(node, address));
        console.RegisterCommandPalette(new JournalPalette(spaces));
        var password = PasswordOf(system.Settings.Config, listeners);
        ConsoleAccounts.Install(console, node.Accounts, listeners.ConsoleLogin(password));
        if (tls is not null) ConsoleAccounts.Secure(console, tls, isRequired: listeners.ProtectsConsole);
        console.Start();
    }
}
