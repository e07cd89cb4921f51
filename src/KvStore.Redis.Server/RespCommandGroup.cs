using KvStore.Redis.Commands;

namespace KvStore.Redis.Server;

/// <summary>
/// Defines commands that the listener handles itself, such as those on the connection or the server. They have no keys unless
/// <see cref="CommandMetadata.Keys"/> is set afterwards. Immutable.
/// </summary>
/// <param name="group">The group's name in COMMAND DOCS.</param>
internal sealed class RespCommandGroup(string group)
{
    public static readonly RespCommandGroup Connection = new("connection"), Server = new("server"), Cluster = new("cluster");

    public static readonly RespCommandGroup Generic = new("generic"), Strings = new("string");

    public static readonly RespCommandGroup Scripting = new("scripting"), Transactions = new("transactions");

    public RespCommandInfo Async(
        string name, int arity, CommandFlags flags, string summary, Func<RespRequest, ValueTask<RespResult>> execute) =>
        new(new CommandMetadata(name, arity, KeyPositions.None, flags, group, summary), execute);

    public RespCommandInfo Sync(
        string name, int arity, CommandFlags flags, string summary, Func<RespRequest, RespReply> execute) =>
        Async(name, arity, flags, summary, request => ValueTask.FromResult<RespResult>(execute(request)));
}
