using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis.Ordering;

/// <summary>A command or a transaction, as its client saw it. Calls are compared by reference.</summary>
/// <param name="connection">The number of its connection.</param>
/// <param name="position">The number of calls that the connection has sent before it.</param>
/// <param name="commands">One command, or the commands between MULTI and EXEC. Each is a line of words.</param>
internal sealed class PipelinedCall(int connection, int position, IReadOnlyList<string> commands)
{
    public int Connection => connection;

    public int Position => position;

    public IReadOnlyList<string> Commands => commands;

    public required TimeSpan Sent { get; init; }

    public required TimeSpan Replied { get; init; }

    /// <summary>The reply to the command or to EXEC.</summary>
    public required RedisReply Reply { get; init; }

    public RequestResult Result => Reply.Result;

    /// <summary>Whether the connection ended before the reply.</summary>
    public bool IsUnanswered => Reply == RedisReply.Closed;

    /// <summary>Returns the reply to one of the commands, or null unless the call has succeeded.</summary>
    public RedisReply? ReplyTo(int command)
    {
        if (Result != RequestResult.Done) return null;
        return commands.Count == 1 ? Reply : Reply.Items![command];
    }

    public override string ToString() =>
        $"call {position} of connection {connection}, {Sent.TotalMilliseconds:F3} to {Replied.TotalMilliseconds:F3} ms: "
        + $"{string.Join("; ", commands)} -> {Reply}";
}
