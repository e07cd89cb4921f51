using KvStore.Redis.Commands.Transactions;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Keys;

/// <summary>Commands that delete, test, rename and copy keys of any type.</summary>
internal static class KeyCommands
{
    private const string SumOfShards = $"{CommandTips.MultiShard} {CommandTips.Sum}";

    private static readonly Reply.Error SameKey = new("ERR", "source and destination objects are the same");

    private static readonly CommandGroup Generic = new("generic", type: null);

    private static readonly KeyCommand Delete = Generic.CommandOf(
        Removes, (current, _) => new Decision(Change.DeletionOf(current), current.Exists ? Reply.One : Reply.Zero));

    private static readonly KeyCommand Exists = Generic.CommandOf(
        Reads | IgnoresValue, (current, _) => Decision.Only(current.Exists ? Reply.One : Reply.Zero));

    public static readonly CommandTableEntry[] All =
    [
        Generic.Define("DEL", -2, KeyPositions.All, Removes | NeedsMajority, "Deletes keys and returns how many existed.",
            arguments => arguments.Count == 1 ? Delete : Sum(arguments.Name, arguments)) with { Tips = SumOfShards },
        Generic.Define("UNLINK", -2, KeyPositions.All, Removes | Fast | NeedsMajority, "Same as DEL.",
            arguments => arguments.Count == 1 ? Delete : Sum(arguments.Name, arguments)) with { Tips = SumOfShards },
        Generic.Define("EXISTS", -2, KeyPositions.All, Reads | Fast,
            "Counts the given keys that exist. A repeated key counts each time.",
            arguments => arguments.Count == 1 ? Exists : Sum(arguments.Name, arguments)) with { Tips = SumOfShards },
        Generic.Define("TOUCH", -2, KeyPositions.All, Reads | Fast, "Like EXISTS, but counts as a use of the keys.",
            arguments => arguments.Count == 1 ? Exists : Sum(arguments.Name, arguments)) with { Tips = SumOfShards },
        Generic.OnKeys("RENAME", 3, KeyPositions.Two, Stores | NeedsMajority, "Moves the value and its expiry to another key.",
            arguments => Rename(arguments[0], arguments[1], ifAbsent: false)),
        Generic.OnKeys("RENAMENX", 3, KeyPositions.Two, Stores | Fast | NeedsMajority,
            "Like RENAME, but only if the destination does not exist.",
            arguments => Rename(arguments[0], arguments[1], ifAbsent: true)),
        Generic.OnKeys("COPY", -3, KeyPositions.Two, Stores | NeedsMajority,
            "Copies the value and its expiry to another key. [DB] [REPLACE]", Copy),
        Generic.OnKeys("MOVE", 3, KeyPositions.One, Stores | NeedsMajority,
            "Moves the key to another database, unless it exists there.", Copy),
        KeyTransfer.Reader,
    ];

    /// <summary>Runs the named command on each key and adds up the replies.</summary>
    private static ScatterCommand Sum(string name, Arguments keys) => new(
        keys.All.Select(key => new Invocation(name, [key])),
        replies => new Reply.Integer(replies.Sum(reply => ((Reply.Integer)reply).Value)));

    private static OnKeys Rename(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to, bool ifAbsent) => (keys, at) =>
    {
        if (keys.Find(from, at.ExpiryTime) is not { Exists: true } current) return new Reply.Error("ERR", "no such key");
        if (ifAbsent && keys.Find(to, at.ExpiryTime).Exists) return Reply.Zero;
        if (!from.Span.SequenceEqual(to.Span))
        {
            keys.Apply(to, Change.CopyOf(current, isRename: true));
            keys.Apply(from, Change.Deletion);
        }
        return ifAbsent ? Reply.One : Reply.Ok;
    };

    /// <summary>Runs within one database, where MOVE always fails. The Redis listener serves the other cases.</summary>
    private static OnKeys Copy(Arguments arguments)
    {
        var (from, to, database, _, replaces) = KeyTransfer.Parse(arguments);
        var isSame = from.Span.SequenceEqual(to.Span);
        if (isSame && database is null) throw new RefusedException(SameKey);
        return (keys, at) =>
        {
            if (database is not null && database != at.Database)
                throw new RefusedException(
                    $"a transaction or script uses one database; this call did nothing. Send {arguments.Name} by itself.");
            if (isSame) return SameKey;
            var current = keys.Find(from, at.ExpiryTime);
            if (!current.Exists || (!replaces && keys.Find(to, at.ExpiryTime).Exists)) return Reply.Zero;
            keys.Apply(to, Change.CopyOf(current));
            return Reply.One;
        };
    }
}
