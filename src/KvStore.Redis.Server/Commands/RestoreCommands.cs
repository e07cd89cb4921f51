using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// RESTORE, and RESTORE-ASKING, which a Redis Cluster node sends instead. MIGRATE sends one per key and relays an error without
/// identifying the key, so the errors name it, except for <see cref="RestoreErrors"/>.
/// </summary>
internal static class RestoreCommands
{
    public const string Restore = "RESTORE", Asking = "RESTORE-ASKING";

    /// <summary>The index of the payload among the arguments, the command's name included.</summary>
    public const int PayloadIndex = 3;

    /// <summary>Returns both commands, given the table's entry for RESTORE.</summary>
    public static RespCommandInfo[] All(RespCommandInfo entry, KeyAccess keys)
    {
        var restore = entry with
        {
            Execute = request => Execute(keys, request),
            Resolve = request => new ValueTask<Outcome<Invocation>>(InvocationOf(request)),
        };
        const string summary = "Like RESTORE, but never redirected with MOVED. MIGRATE in a Redis Cluster sends it.";
        return [restore, restore with { Name = Asking, Summary = summary }];
    }

    public static bool Includes(string name) => name is Restore or Asking;

    /// <summary>Returns the error for a command whose payload was discarded, and null for any other.</summary>
    public static RespReply.Error? TooLarge(RespCommand command, RespLimits limits) => command.DiscardedBytes == 0
        ? null
        : Named(
            command.Arguments[0],
            new RespReply.Error(
                "ERR",
                $"The payload has {command.DiscardedBytes} bytes, and RESTORE accepts {limits.MaxArgumentBytes}. "
                + "This key was not changed. Use kv import for it."));

    /// <summary>Other nodes know only RESTORE.</summary>
    private static Invocation InvocationOf(RespRequest request) => new(Restore, request.Arguments);

    private static async ValueTask<RespResult> Execute(KeyAccess keys, RespRequest request)
    {
        var reply = await keys.Run(request, InvocationOf(request));
        return reply.Reply is RespReply.Error error && !RestoreErrors.Includes(new Reply.Error(error.Code, error.Text))
            ? Named(request.Arguments[0], error)
            : reply;
    }

    private static RespReply.Error Named(ReadOnlyMemory<byte> key, RespReply.Error error) =>
        error with { Text = $"key {KeyNames.Quote(key.Span)}: {error.Text}" };
}
