using System.Collections.Frozen;
using KvStore.Core.Accounts;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands;

/// <summary>
/// Says which commands need room: those that Redis refuses above <c>maxmemory</c>. A full bucket refuses such a command if it
/// adds data. The others run even if they add some, because consumers need them to free the bucket.
/// </summary>
internal static class FullBucketRule
{
    /// <summary>The commands that may store something, and lack Redis's flag <c>denyoom</c>.</summary>
    private static readonly FrozenSet<string> NeedNoRoom = FrozenSet.Create(
        "ARSEEK", "DELEX", "EXPIRE", "EXPIREAT", "GETEX", "HEXPIRE", "HEXPIREAT", "HGETEX", "HPERSIST", "HPEXPIRE", "HPEXPIREAT",
        "MOVE", "PERSIST", "PEXPIRE", "PEXPIREAT", "RENAME", "RENAMENX", "SMOVE", "XACK", "XAUTOCLAIM", "XCFGSET", "XCLAIM",
        "XGROUP|DELCONSUMER", "XGROUP|DESTROY", "XGROUP|HELP", "XGROUP|SETID", "XNACK", "XREADGROUP");

    /// <summary>Decides for a command or a subcommand, such as XGROUP|CREATE, whatever its arguments are.</summary>
    public static bool NeedsRoom(CommandMetadata command) =>
        command.Has(CommandFlags.Stores) && !NeedNoRoom.Contains(command.Name);

    /// <summary>Decides for a command that has run.</summary>
    /// <param name="command">The command.</param>
    /// <param name="invocation">Its name and arguments.</param>
    /// <param name="scriptNeedsRoom">The <see cref="KeyValues.ScriptNeedsRoom"/> of that run.</param>
    public static bool NeedsRoom(ParsedCommand command, Invocation invocation, bool scriptNeedsRoom = false) => command switch
    {
        Transaction all => all.Commands.Any(step => NeedsRoom(step.Command, step.Invocation, scriptNeedsRoom)),
        CommandSequence sequence => sequence.Commands.Any(step => NeedsRoom(step.Command, step.Invocation)),
        RestrictedCommand restricted => NeedsRoom(restricted.Inner, restricted.Invocation, scriptNeedsRoom),
        RunScript => scriptNeedsRoom,
        _ => command.MayStoreValue && !IsExempt(invocation),
    };

    /// <summary>Returns the bytes that a change adds to its bucket, which may be negative.</summary>
    public static long GrowthOf(int keyBytes, in KeyValue before, in KeyValue after) =>
        SizeOf(keyBytes, after) - SizeOf(keyBytes, before);

    public static long SizeOf(int keyBytes, in KeyValue value) =>
        value.Exists ? keyBytes + (value.Members?.Bytes ?? value.Bytes.Length) : 0;

    private static bool IsExempt(Invocation invocation)
    {
        if (invocation.Name == "XGROUP")
            return NeedNoRoom.Contains(NamedCommand.Find(invocation.Name, invocation.Arguments[0].Span)!.Name);

        // It is a step of RENAME.
        if (invocation.Name == CollectionPiece.Writer) return true;
        return NeedNoRoom.Contains(invocation.Name) || CommandTable.Find(invocation.Name)!.Has(CommandFlags.Removes);
    }
}
