using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>Unsupported Redis commands. Each returns the reason, which is more helpful than "unknown command".</summary>
internal static class RefusedCommands
{
    private const string Apart = "each key is stored under the name of its database; use MOVE";

    private static readonly (string Reason, string[] Names)[] Reasons =
    [
        (Apart, ["SWAPDB"]),
        (SyncCommands.NoReplicas, ["PSYNC"]),
    ];

    /// <summary>Returns the error for one of these commands.</summary>
    public static RespReply.Error Explain(string name) =>
        Refuse(name, Array.Find(Reasons, kind => kind.Names.Contains(name)).Reason);

    public static IEnumerable<RespCommandInfo> All() =>
        from reason in Reasons
        from name in reason.Names
        let reply = Refuse(name, reason.Reason)
        select RespCommandGroup.Server.Sync(name, -1, CommandFlags.None, $"Not offered: {reason.Reason}.", _ => reply)
            with { InEventual = RedisCompatibility.Refused, InStrong = RedisCompatibility.Refused };

    private static RespReply.Error Refuse(string name, string reason) =>
        new("ERR", $"{name} is not offered: {reason}. Nothing was done.");
}
