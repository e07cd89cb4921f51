using KvStore.Ports.Keys;
using KvStore.Redis.Server.Accounts;
using KvStore.Redis.Server.Blocking;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Failover;
using KvStore.Redis.Server.Info;
using KvStore.Redis.Server.PubSub;
using KvStore.Redis.Server.Scripts;
using KvStore.Redis.Server.Tracking;

namespace KvStore.Redis.Server;

/// <summary>
/// The state that all Redis connections share: the command table, the open connections, the accounts and the node's INFO fields.
/// Thread-safe.
/// </summary>
internal sealed class RespListener
{
    /// <summary>The Redis version that this listener emulates and reports. Clients use it to select features.</summary>
    internal const string RedisVersion = "7.4.0";

    /// <param name="spaces">Provides access to the keys of each bucket.</param>
    /// <param name="connections">The open connections.</param>
    /// <param name="accounts">Checks the clients' credentials.</param>
    /// <param name="facts">Supplies additional INFO fields about the node.</param>
    public RespListener(
        KeySpaces spaces, RespConnections connections, RespAccounts accounts,
        Func<IReadOnlyList<(string Name, string Value)>> facts)
    {
        Spaces = spaces;
        Connections = connections;
        Accounts = accounts;
        var keys = new KeyAccess(spaces);
        var scripting = new ScriptingCommands(keys);
        var failover = new FailoverCommands(this);
        Tracking = new TrackingTable(spaces.Gateway, connections);
        spaces.Gateway.HasTrackingClients = () => Tracking.IsInUse;
        RespCommandInfo[] onKeys =
        [
            .. keys.All().Select(new BlockingCommands(keys).Extend).Select(new TransferCommands(keys).Extend),
            .. ListingCommands.All(spaces), .. VersionCommands.All(keys),
            .. TransactionCommands.All(keys), .. scripting.All(),
        ];
        RespCommandInfo[] all =
        [
            .. onKeys.Select(new TrackedCommands(Tracking, keys).Extend),
            .. ConnectionCommands.All(this), .. TopologyCommands.All(), .. MonitoringCommands.All(this),
            .. new SyncCommands(spaces).All(), failover.Define(),
            ClientCommand.Define(this), CommandCommand.Define(this), ConfigCommand.Define(this), new AclCommand(this).Define(),
            .. new PubSubCommands(this).All(), .. WaitCommands.All(spaces),
            new InfoCommand(this, scripting, facts).Define(), .. RefusedCommands.All(),
        ];
        var guard = new CommandGuard(accounts);
        Commands = new RespCommandTable(all.Select(failover.Extend).Select(guard.Extend), guard)
        {
            PlacementOf = bucket => spaces.Ring.Buckets.Find(bucket)?.Placement,
        };
    }

    public RespCommandTable Commands { get; init; }

    /// <summary>Null for a listener without a node.</summary>
    public ClientFailover? Failover { get; init; }

    /// <summary>Whether CONFIG SET may change a bucket's size limit.</summary>
    public bool MaySetMaxMemory { get; init; }

    public KeySpaces Spaces { get; }

    public RespConnections Connections { get; }

    public TrackingTable Tracking { get; }

    public RespAccounts Accounts { get; }

    /// <summary>Returns the reply to HELLO.</summary>
    public static RespReply Handshake(RespSession session) => new RespReply.Map(
    [
        Entry("server", "redis"),
        Entry("version", RedisVersion),
        KeyValuePair.Create(RespReply.OfText("proto"), RespArguments.Integer((int)session.Version)),
        KeyValuePair.Create(RespReply.OfText("id"), RespArguments.Integer(session.Id)),
        Entry("mode", ModeOf(session)),
        Entry("role", "master"),
        KeyValuePair.Create(RespReply.OfText("modules"), RespReply.Empty),
    ]);

    internal static string ModeOf(RespSession session) =>
        session.Slots is not null ? "cluster" : session.Purpose.IsDiscovery ? "sentinel" : "standalone";

    private static KeyValuePair<RespReply, RespReply> Entry(string name, string value) =>
        KeyValuePair.Create(RespReply.OfText(name), RespReply.OfText(value));
}
