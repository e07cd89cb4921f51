using KvStore.Core.Accounts;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Accounts;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server;

/// <summary>An entry in <see cref="RespCommandTable"/>: a command's metadata and its handler.</summary>
internal sealed record RespCommandInfo : CommandMetadata
{
    public RespCommandInfo(CommandMetadata metadata, Func<RespRequest, ValueTask<RespResult>> execute)
        : base(metadata) => Execute = execute;

    public Func<RespRequest, ValueTask<RespResult>> Execute { get; init; }

    /// <summary>
    /// Starts the common form of a command whose first argument is its key, without a task. If it is null or returns false,
    /// <see cref="Execute"/> runs instead.
    /// </summary>
    public Func<RespRequest, IKeyCaller, bool>? TryStart { get; init; }

    /// <summary>
    /// Whether, at this moment, the command needs no more than its key's leader, and so can be sent in
    /// <see cref="Ordering.SharedRequests"/>. It is set wherever <see cref="TryStart"/> is.
    /// </summary>
    public Func<RespRequest, bool>? MayShareRequest { get; init; }

    /// <summary>
    /// Builds the invocation that is sent to the leader in a transaction; null if the command cannot run there.
    /// </summary>
    public Func<RespRequest, ValueTask<Outcome<Invocation>>>? Resolve { get; init; }

    /// <summary>
    /// Whether, with these arguments, the command must wait for all earlier commands of the connection, whatever their keys.
    /// </summary>
    public Func<IReadOnlyList<ReadOnlyMemory<byte>>, bool>? AwaitsEarlier { get; init; }

    /// <summary>
    /// Whether, with these arguments, the command may wait for a long time. Outside a transaction, its request then has a
    /// <see cref="RespRequest.Blocking"/>.
    /// </summary>
    public Func<IReadOnlyList<ReadOnlyMemory<byte>>, bool>? MayBlock { get; init; }

    /// <summary>The rights that the command needs. <see cref="RespCommandTable"/> accepts no command without a rule.</summary>
    public CommandRule? Rule { get; init; }

    public PushEffect Pushes { get; init; }

    /// <summary>The arguments that COMMAND reports as keys only so that cluster clients can choose a node.</summary>
    public KeyPositions ShardChannels { get; init; } = KeyPositions.None;

    /// <summary>Whether the command waits only for earlier ones on its first argument, whatever the others are.</summary>
    public bool IsOrderedByFirstArgument =>
        TryStart is not null && MovableKeys is null && AwaitsEarlier is null && MayBlock is null
        && !Has(CommandFlags.CountsKeys | CommandFlags.TouchesAnyKey | CommandFlags.UsesColocatedKeys);

    /// <summary>Returns the right that the command lacks with these arguments, which have a valid count, or null.</summary>
    public Violation? Check(Rights rights, IReadOnlyList<ReadOnlyMemory<byte>> arguments, RespSession session) =>
        Rule!.For(arguments).Check(rights, this, arguments, session);
}
