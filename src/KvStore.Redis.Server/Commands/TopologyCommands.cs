using KvStore.Redis.Commands;
using KvStore.Redis.Server.Slots;
using static KvStore.Redis.Commands.CommandTips;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// Commands for topology discovery. A node presents itself as a standalone server on the Redis port, and as a Redis Cluster
/// master on the cluster port. Two ports are needed because StackExchange.Redis always sends CLUSTER NODES and, if it succeeds,
/// refuses MGET across slots.
/// </summary>
internal static class TopologyCommands
{
    /// <summary>Redis's exact message, by which clients detect a standalone server.</summary>
    private static readonly RespReply.Error NoCluster = new("ERR", "This instance has cluster support disabled");

    private static readonly RespReply.Array Role = new([RespReply.OfText("master"), RespReply.Zero, RespReply.Empty]);

    public static IEnumerable<RespCommandInfo> All() =>
    [
        RespCommandGroup.Cluster.Sync("CLUSTER", -2, CommandFlags.Fast, ClusterCommand.Summary, request =>
            request.Session.Slots is { } client ? ClusterCommand.Execute(client.Directory, request.Arguments) : NoCluster) with
        {
            Subcommands =
            [
                new("HELP", 2), new("INFO", 2, Varies), new("KEYSLOT", 3), new("MYID", 2), new("NODES", 2, Varies),
                new("SHARDS", 2, Varies), new("SLOTS", 2, Varies),
            ],
        },
        Switch("READONLY", "Cluster port only: serves this connection's reads on this node, without MOVED redirections.",
            client => client.ReadsHere = true),
        Switch("READWRITE", "Cluster port only: cancels READONLY.", client => client.ReadsHere = false),
        Switch("ASKING", "Cluster port only: runs the next command on this node, without a MOVED redirection.",
            client => client.IsAsking = true),
        RespCommandGroup.Server.Sync("ROLE", 1, CommandFlags.Fast,
            "Always returns master without replicas, because every node accepts reads and writes.", _ => Role),
    ];

    private static RespCommandInfo Switch(string name, string summary, Action<SlotClient> change) =>
        RespCommandGroup.Cluster.Sync(name, 1, CommandFlags.Fast | CommandFlags.ChangesSession, summary, request =>
        {
            if (request.Session.Slots is not { } client) return NoCluster;
            change(client);
            return RespReply.Ok;
        });
}
