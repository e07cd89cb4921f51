using KvStore.Core.Identity;
using KvStore.Ports.Transactions;
using KvStore.Redis.Server.Tracking;

namespace KvStore.Redis.Server;

/// <summary>A command in flight, with the connection's state at the time it started.</summary>
/// <param name="Session">The connection's state; read-only, except for a command that changes the session.</param>
/// <param name="Bucket">The bucket of the command's keys.</param>
/// <param name="Name">The command, in upper case.</param>
/// <param name="Arguments">The arguments after the name.</param>
/// <param name="Cancelled">Signals that the client has disconnected.</param>
internal readonly record struct RespRequest(
    RespSession Session, BucketName Bucket, string Name, IReadOnlyList<ReadOnlyMemory<byte>> Arguments,
    CancellationToken Cancelled)
{
    /// <summary>The transaction that an EXEC has taken over from the connection.</summary>
    internal RespTransaction? Transaction { get; init; }

    /// <summary>Whether the command is one of those that an EXEC runs.</summary>
    internal bool IsInTransaction { get; init; }

    /// <summary>Null if the command must not wait, as in a transaction.</summary>
    internal BlockingCommand? Blocking { get; init; }

    /// <summary>Whether the keys that the command reads are tracked for the connection.</summary>
    internal bool IsTracked { get; init; }

    /// <summary>Collects the undeclared keys that the command's scripts read; null if they are not tracked.</summary>
    internal ScriptReads? ScriptReads { get; init; }

    /// <summary>The memory for the reply; null if it is not charged in advance.</summary>
    internal CommandReplies? Memory { get; init; }

    /// <summary>Null for a command that is ordered by its only key.</summary>
    internal CommandOrigin? Origin { get; init; }
}
