using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Node.Embedding;
using KvStore.Node.Settings;
using KvStore.Transport;

namespace KvStore.Node;

/// <summary>
/// The Akka.NET extension that runs a node in an actor system. The first <see cref="Get"/> opens the node's data and starts
/// <c>/user/kv</c>; coordinated shutdown stops it cleanly. KvStore.Server is a host for it. Thread-safe.
/// <para>The system may belong to the application's own Akka cluster. That cluster's membership, reachability and downing
/// decisions do not affect data placement, which only the ring determines.</para>
/// </summary>
public sealed class Kv : IExtension
{
    /// <summary>Settings that users have no reason to set, so their presence shows that the defaults were included.</summary>
    private const string OfDefaults = "kv-store.storage.batch-bytes", Serializer = "akka.actor.serializers.kv";

    private readonly ActorSystem _system;

    internal Kv(ActorSystem system)
    {
        var setup = system.Settings.Setup.Get<KvSetup>();
        var given = setup.HasValue ? setup.Value : new KvSetup();
        if (!HasDefaults(system.Settings.Config))
            throw new SettingsException(
                ["the actor system does not have KvStore's default settings. Put Kv.DefaultConfig() below its own settings: "
                    + "ActorSystem.Create(name, config.WithFallback(Kv.DefaultConfig()))"]);
        var settings = given.Settings ?? ReadSettings(system.Settings.Config);
        _system = system;
        Started = CallerContext.Without(() => KvNode.Start(system, settings, given.Startup));
    }

    /// <summary>
    /// The client of this node's cluster. It needs no address, and reaches this node without a connection. Its requests wait for
    /// the node to start, for at most their timeout. <see cref="KvClientSetup"/> sets its options.
    /// </summary>
    public KvClient Client => SharedClients.Of(_system).Local;

    /// <summary>
    /// Completes with the node when all its replicas accept requests; for a joining node, when it has been admitted. Fails with
    /// a <see cref="Data.DataSetException"/>, a <see cref="Storage.StorageException"/>, a <see cref="SettingsException"/> or a
    /// <see cref="NodeStoppedException"/>. A failure is permanent: a new start needs a new actor system.
    /// </summary>
    public Task<KvNode> Started { get; }

    /// <summary>Returns the store of an actor system, starting it if necessary.</summary>
    /// <exception cref="SettingsException">The system's <c>kv-store</c> section is invalid. The message lists every
    /// error.</exception>
    public static Kv Get(ActorSystem system) => system.WithExtension<Kv, KvProvider>();

    /// <summary>
    /// Returns the fallback configuration for the actor system: the default of every store setting, and the few Akka.NET settings
    /// that a node requires (docs/clients/embedding.md lists them). The program's own settings take precedence.
    /// </summary>
    public static Config DefaultConfig() => EmbeddedConfiguration.Defaults;

    /// <summary>
    /// Returns a log filter to add to the actor system's setup. It suppresses the messages that Akka.NET repeats every second
    /// while a node is down.
    /// </summary>
    public static LogFilterSetup LogFilter() => new([new AkkaLogFilter()]);

    internal static bool HasDefaults(Config config) => config.HasPath(OfDefaults) && config.HasPath(Serializer);

    private static NodeSettings ReadSettings(Config config)
    {
        var reader = new SettingsReader(config);
        KnownSettings.RefuseUnknown(config, reader);
        var settings = NodeSettings.Read(reader);
        reader.ThrowIfAny();
        return settings;
    }
}

/// <summary>Creates the <see cref="Kv"/> extension of an actor system.</summary>
internal sealed class KvProvider : ExtensionIdProvider<Kv>
{
    public override Kv CreateExtension(ExtendedActorSystem system) => new(system);
}
