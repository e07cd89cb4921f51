using Akka.Actor;
using Akka.Configuration;
using KvStore.Listeners.Keys;
using KvStore.Listeners.Security;
using KvStore.Listeners.Settings;
using KvStore.Node;
using KvStore.Node.Settings;
using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Cluster.Sharding;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Remote;

namespace KvStore.Listeners.Palettes;

/// <summary>Sets up a node's operator console, with the cluster palettes and the node's own.</summary>
internal static class ConsoleListener
{
    /// <summary>The path of the console's settings.</summary>
    public static string Section => ConsoleSection.Name;

    /// <summary>The defaults of <see cref="Section"/>, for an application that embeds a node.</summary>
    public static Config Defaults => ConsoleSection.DefaultsFrom(ConfigurationFiles.Reference);

    /// <summary>
    /// Gives the console the Redis port's password unless it has its own. A console host without password support requires none,
    /// and listens on loopback.
    /// </summary>
    public static Config WithPassword(Config settings, ListenerSettings listeners)
    {
        return ConsoleSection.PasswordIn(settings).Length == 0 && listeners.Resp.Password.Length > 0
            ? ConfigurationFactory.ParseString($"{Section}.password = {Quoted(listeners.Resp.Password)}").WithFallback(settings)
            : settings;
    }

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
    /// <param name="isProtected">Whether every client must log in, and those on other machines must use TLS.</param>
    public static void Open(
        ActorSystem system, KvNode node, Address address, KeySpaces spaces, ListenerTls? tls, bool isProtected)
    {
        var console = PetabridgeCmd.Get(system);
        console.RegisterCommandPalette(new KvPalette(node, address));
        console.RegisterCommandPalette(new JournalPalette(spaces));
        var password = ConsoleSection.PasswordIn(system.Settings.Config);
        ConsoleAccounts.Install(console, node.Accounts, password, admitsAnonymous: !isProtected);
        if (tls is not null) ConsoleAccounts.Secure(console, tls, isRequired: isProtected);
        console.Start();
    }

    private static string Quoted(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
