using KvStore.Core.Identity;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server;

/// <summary>
/// A connection's watched keys and the commands queued since MULTI. Owned by the connection's reader until EXEC takes it over.
/// <para>Invariants: (1) no queued command runs before EXEC; (2) if one was refused, none runs.</para>
/// </summary>
internal sealed class RespTransaction
{
    /// <summary>The maximum number of commands between MULTI and EXEC.</summary>
    public const int MaxCommands = 65_536;

    private static readonly RespReply Queued = new RespReply.Simple("QUEUED");

    private static readonly RespReply.Error TooMany = new(
        "ERR", $"a transaction has at most {MaxCommands} commands; the transaction will be discarded. Send fewer at a time.");

    public Dictionary<BucketKey, WatchedKey> Watched { get; } = [];

    public List<(RespCommandInfo Info, RespCommand Command)> Commands { get; } = [];

    /// <summary>Whether MULTI has been received.</summary>
    public bool IsOpen { get; set; }

    /// <summary>Whether a command was refused.</summary>
    public bool IsSpoiled { get; private set; }

    /// <summary>Whether a WATCH has failed. The client may not have read that error yet, and the key may have changed.</summary>
    public bool IsBlind { get; set; }

    /// <summary>The approximate size of the queued commands.</summary>
    public long Bytes { get; private set; }

    /// <summary>All keys that are watched or named by a queued command.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys =>
    [
        .. Watched.Values.Select(watched => watched.Key),
        .. Commands.SelectMany(step => step.Info.KeysAmong(step.Command.Arguments)),
    ];

    /// <summary>
    /// Queues a command received after MULTI and returns its reply. Returns null for a command that runs immediately.
    /// </summary>
    /// <param name="command">The next command.</param>
    /// <param name="info">Its definition; null if it is refused.</param>
    /// <param name="refused">The error, if it is refused.</param>
    /// <param name="database">The connection's selected database.</param>
    public RespReply? Take(RespCommand command, RespCommandInfo? info, RespReply.Error? refused, int database)
    {
        if (refused is null && command.Name is "EXEC" or "DISCARD" or "MULTI" or "WATCH" or "QUIT" or "RESET") return null;
        refused ??= Unfit(info!, command, database) ?? Keep(info!, command);
        if (refused is null) return Queued;
        IsSpoiled = true;
        Bytes = 0;
        Commands.Clear();
        return refused;
    }

    private RespReply.Error? Keep(RespCommandInfo info, RespCommand command)
    {
        if (IsSpoiled) return null;
        Bytes += InvocationCodec.MaxSize(new Invocation(command.Name, command.Arguments));
        Commands.Add((info, command));
        return Commands.Count > MaxCommands ? TooMany
            : Bytes > CommandLimits.MaxAtomicBytes ? RespArguments.Error(MultiKeyRunner.TooLong)
            : null;
    }

    /// <summary>Refuses a command unless it can run on the keys' leader, or affects neither keys nor the session.</summary>
    private static RespReply.Error? Unfit(RespCommandInfo info, RespCommand command, int database)
    {
        if (info.InEventual == RedisCompatibility.Refused) return RefusedCommands.Explain(info.Name);
        var isHarmless = (info.Keys == KeyPositions.None && !info.IsWrite
            && !info.Has(CommandFlags.ChangesSession | CommandFlags.TouchesAnyKey))
            || (command.Name == "SELECT"
                && ArgumentParser.TryInteger(command.Arguments[0], out var wanted) && wanted == database);
        return info.Resolve is not null || isHarmless
            ? null
            : new RespReply.Error(
                "ERR",
                $"Command not allowed inside a transaction. The transaction will be discarded. Send {info.Name} by itself.");
    }
}
