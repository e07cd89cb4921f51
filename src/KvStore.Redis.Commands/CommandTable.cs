using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Bitmaps;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Expiries;
using KvStore.Redis.Commands.Geo;
using KvStore.Redis.Commands.HyperLogLogs;
using KvStore.Redis.Commands.Keys;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Streams;
using KvStore.Redis.Commands.Strings;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands;

/// <summary>
/// The fixed table of commands on keys. Leaders, scripts, transactions and the Redis listener all read it. The meaning of a name
/// never changes, because commands are sent between nodes and stored by name.
/// <para>Immutable and thread-safe.</para>
/// </summary>
internal static class CommandTable
{
    private static readonly FrozenDictionary<string, CommandTableEntry> ByName =
        new[]
        {
            KeyCommands.All, StringCommands.All, ExpiryCommands.All, Transaction.All, ListMove.All, ScriptCommands.All,
            BitmapCommands.All, HyperLogLogCommands.All, GeoCommands.All,
            HashCommands.All, ListCommands.All, SetCommands.All, SortedSetCommands.All, MemberPages.All, SubstringCommands.All,
            FieldExpiryCommands.All,
            BlockingPop.All, SeenPop.All,
            AnyTypeCommands.All,
            StreamCommands.All, ArrayCommands.All,
            RestrictedCommand.All,
            FetchKey.All, PatchKey.All, CollectionPiece.All, ReadMark.All, RenewIf.All, CommandSequence.All,
        }.SelectMany(list => list).ToFrozenDictionary(command => command.Name);

    /// <summary>All commands, sorted by name.</summary>
    public static IEnumerable<CommandTableEntry> All => ByName.Values.OrderBy(command => command.Name, StringComparer.Ordinal);

    /// <summary>Returns the command with an upper-case name, or null.</summary>
    public static CommandTableEntry? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>
    /// Parses a command and validates its arguments. Errors that depend on the key or the time are found when it runs
    /// (<see cref="KeyCommand.Run"/>).
    /// </summary>
    public static bool TryParse(
        Invocation invocation, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Reply.Error? wrong) =>
        TryParseAs(Find(invocation.Name), invocation, out command, out wrong);

    /// <summary>Parses a command whose name has been looked up.</summary>
    public static bool TryParseAs(
        CommandTableEntry? definition, Invocation invocation, [NotNullWhen(true)] out ParsedCommand? command,
        [NotNullWhen(false)] out Reply.Error? wrong)
    {
        command = null;
        wrong = null;
        if (definition is null || !definition.Takes(invocation.Arguments.Count + 1))
        {
            wrong = definition is null ? Unknown(invocation.Name) : CommandErrors.WrongNumber(invocation.Name);
            return false;
        }
        try
        {
            command = definition.Parse(new Arguments(invocation));
            return true;
        }
        catch (RefusedException refused)
        {
            wrong = refused.Error;
            return false;
        }
    }

    private static Reply.Error Unknown(string name) => new(
        "ERR", $"this node does not support the command {name}; nothing was done, it may run another version of KvStore");
}
