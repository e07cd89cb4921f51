using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Expiries;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Strings;

/// <summary>Commands on a value that is a string of bytes, or an integer as text.</summary>
internal static class StringCommands
{
    private static readonly CommandGroup Values = new("string", ObjectType.Bytes);

    /// <summary>For commands that also accept a key of another type.</summary>
    private static readonly CommandGroup AnyType = new("string", type: null);

    public static readonly KeyCommand Get = Values.CommandOf(Reads, (current, _) => Decision.Only(Reply.Of(current)));

    public static readonly CommandTableEntry[] All =
    [
        Values.Define("GET", 2, KeyPositions.One, Reads | Fast, "Returns the value, or the latest sibling if there are several.",
            _ => Get),
        Values.OnKey("STRLEN", 2, Reads | Fast | IgnoresValue, "Returns the length of the value in bytes.",
            _ => (current, _) => Decision.Only(MemberReplies.Of(current.Bytes.Length + current.OmittedBytes))),
        AnyType.OnKey("TYPE", 2, Reads | Fast | IgnoresValue, "Returns string, hash, list, set, zset, stream or none.",
            _ => (current, _) => Decision.Only(new Reply.Status(current.Exists ? current.Type.Name() : "none"))),
        AnyType.Define("SET", -3, KeyPositions.One, Stores | Available,
            "Sets the value. With NX, XX, IFEQ, IFNE, IFDEQ, IFDNE, GET or KEEPTTL it is eventual outside strong buckets.",
            Set.Parse) with { InEventual = RedisCompatibility.Exact, MajorityOptions = Set.Conditions },
        AnyType.Define("SETEX", 4, KeyPositions.One, Stores | Available, "Sets the value with a time to live in seconds.",
            arguments => SetFor(arguments, ExpiryUnit.Seconds)) with { InEventual = RedisCompatibility.Exact },
        AnyType.Define("PSETEX", 4, KeyPositions.One, Stores | Available, "Sets the value with a time to live in milliseconds.",
            arguments => SetFor(arguments, ExpiryUnit.Milliseconds)) with { InEventual = RedisCompatibility.Exact },
        AnyType.OnKey("SETNX", 3, Stores | Fast | NeedsMajority,
            "Sets the value unless the key exists.", arguments => (current, _) =>
            current.Exists ? Decision.Only(Reply.Zero) : new Decision(new Change.Put(arguments[1]), Reply.One)),
        Values.OnKey("GETSET", 3, Stores | Fast | NeedsMajority, "Sets the value and returns the previous one.",
            arguments => (current, _) => new Decision(new Change.Put(arguments[1]), Reply.Of(current))),
        Values.OnKey("GETDEL", 2, Removes | Fast | NeedsMajority, "Returns the value and deletes the key.",
            _ => (current, _) => new Decision(Change.DeletionOf(current), Reply.Of(current))),
        Values.Define("GETEX", -2, KeyPositions.One, Stores | Fast | Available, "Returns the value and changes its expiry.",
            arguments => arguments.Count == 1 ? Get : Values.CommandOf(Stores, GetAndExpire(arguments)))
            with { MajorityOptions = new("any option", arguments => arguments.Count > 1) },
        Values.OnKey("APPEND", 3, Stores | Fast | NeedsMajority, "Appends to the value and returns the new length.", Append),
        Values.OnKey("INCR", 2, Stores | Fast | NeedsMajority, "Increments by one.", _ => Add(1)),
        Values.OnKey("DECR", 2, Stores | Fast | NeedsMajority, "Decrements by one.", _ => Add(-1)),
        Values.OnKey("INCRBY", 3, Stores | Fast | NeedsMajority,
            "Increments by the given amount.", arguments => Add(arguments.Integer(1))),
        Values.OnKey("DECRBY", 3, Stores | Fast | NeedsMajority, "Decrements by the given amount.", arguments =>
        {
            var amount = arguments.Integer(1);
            return amount > long.MinValue ? Add(-amount) : throw new RefusedException("decrement would overflow");
        }),
        Values.Define("MGET", -2, KeyPositions.All, Reads | Fast,
            $"Returns several values. Fails if they exceed {CommandLimits.MaxGathered / (1024 * 1024)} MiB in total.",
            GetEach) with { Tips = CommandTips.MultiShard },
        AnyType.Define("MSET", -3, KeyPositions.Pairs, Stores | Available,
            "Sets several values atomically.", SetEach)
            with { InStrong = RedisCompatibility.Eventual, Tips = $"{CommandTips.MultiShard} {CommandTips.AllSucceeded}" },
        AnyType.OnKeys("MSETNX", -3, KeyPositions.Pairs, Stores | NeedsMajority,
            "Sets several values if none of the keys exists.", SetAllIfAbsent),
        .. ConditionalCommands.All,
        CommandTableEntry.Internal("KV.PUT", 5, KeyPositions.One, arguments => WriteVersion(arguments, arguments[1])),
        CommandTableEntry.Internal("KV.DEL", 4, KeyPositions.One, arguments => WriteVersion(arguments, value: null)),
        CommandTableEntry.Internal(
            CheckedIncrement.Name, 3, KeyPositions.One, arguments => Values.CommandOf(Stores, AddChecked(arguments.Integer(1)))),
        CommandTableEntry.Internal(WriteIf.Name, -4, KeyPositions.One, WriteIf.Parse),
    ];

    private static Set SetFor(Arguments arguments, ExpiryUnit unit) =>
        new(arguments[2]) { Expiry = Expiry.Read(unit, arguments[1], arguments.Name), Name = arguments.Name };

    /// <summary>
    /// An option may be repeated, and its last number wins. As in redis-server, the number is not validated if the key does not
    /// exist.
    /// </summary>
    private static OnKey GetAndExpire(Arguments arguments)
    {
        var option = arguments.Option(1);
        var unit = Expiry.UnitOf(option);
        var number = default(ReadOnlyMemory<byte>);
        if (unit is null && option != "PERSIST") throw RefusedException.Syntax();
        for (var i = 1; i < arguments.Count; i++)
        {
            if (arguments.Option(i) != option) throw RefusedException.Syntax();
            if (unit is not null) number = arguments[++i];
        }
        return (current, at) =>
        {
            long time = 0;
            // Redis checks the expiry only if the key exists.
            if (unit is { } given && !Expiry.TryReadAt(given, number, arguments.Name, at.Now, out time, out var wrong))
                return Decision.Only(current.Exists ? wrong : Reply.None);
            var deletes = time != 0 && time <= at.ExpiryTime;
            if (!current.Exists) return new Decision(deletes ? Change.DeletionOf(current) : null, Reply.None);
            var isUnchanged = time == 0 ? current.IsPermanent : current.ExpiresAt == time;
            return new Decision(isUnchanged ? null : new Change.Expire(time), Reply.Of(current));
        };
    }

    private static OnKey Append(Arguments arguments) => (current, at) =>
    {
        var length = (long)current.Bytes.Length + arguments[1].Length;
        // Check the limit before allocating.
        if (length > at.MaxValueBytes) return Decision.Only(CommandErrors.GrowsTooLarge(length, at.MaxValueBytes));
        var bytes = new byte[length];
        current.Bytes.CopyTo(bytes);
        arguments[1].CopyTo(bytes.AsMemory(current.Bytes.Length));
        return new Decision(Change.Update(current, bytes), new Reply.Integer(length));
    };

    /// <summary>Adds to an integer and keeps its expiry. A missing key counts as 0.</summary>
    private static OnKey Add(long amount) => (current, _) =>
    {
        long before = 0;
        if (current.Exists && !ArgumentParser.TryInteger(current.Bytes, out before))
            return Decision.Only(CommandErrors.NotAnInteger);
        var after = unchecked(before + amount);
        // The sum overflowed if its sign differs from that of both operands.
        if (((before ^ after) & (amount ^ after)) < 0) return Decision.Only(CommandErrors.Overflow);
        return new Decision(
            Change.Update(current, ArgumentParser.OfInteger(after)) with { Added = amount }, new Reply.Integer(after));
    };

    private static OnKey AddChecked(long amount) => (current, at) =>
        current.HasHiddenValue ? Decision.Only(CheckedIncrement.HiddenValue) : Add(amount)(current, at);

    private static ScatterCommand GetEach(Arguments arguments) => new(
        arguments.All.Select(key => new Invocation("GET", [key])),
        replies => new Reply.List([.. replies.Select(reply => reply == CommandErrors.WrongType ? Reply.None : reply)]));

    private static ScatterCommand SetEach(Arguments arguments) => arguments.Count % 2 != 0
        ? throw arguments.WrongNumber()
        : new ScatterCommand(arguments.All.Chunk(2).Select(pair => new Invocation("SET", pair)), _ => Reply.Ok);

    private static OnKeys SetAllIfAbsent(Arguments pairs) => pairs.Count % 2 != 0 ? throw pairs.WrongNumber() : (keys, at) =>
    {
        for (var i = 0; i < pairs.Count; i += 2)
        {
            if (pairs[i + 1].Length > at.MaxValueBytes) return CommandErrors.TooLarge(pairs[i + 1].Length, at.MaxValueBytes);
            if (keys.Find(pairs[i], at.ExpiryTime).Exists) return Reply.Zero;
        }
        for (var i = 0; i < pairs.Count; i += 2) keys.Apply(pairs[i], new Change.Put(pairs[i + 1]));
        return Reply.One;
    };

    /// <summary>
    /// <c>KV.PUT key value VERSION n</c> and <c>KV.DEL key VERSION n</c>: writes if a strong key still has that version, and
    /// returns the new value and version. A null value deletes.
    /// </summary>
    private static KeyCommand WriteVersion(Arguments arguments, ReadOnlyMemory<byte>? value)
    {
        if (arguments.Option(arguments.Count - 2) != "VERSION") throw RefusedException.Syntax();
        var version = (ulong)arguments.AtLeast(
            arguments.Count - 1, 0,
            "VERSION must be the number from an earlier reply, or 0 for a key that was never written. Nothing was done.");
        return Values.CommandOf(Stores, (current, _) =>
        {
            if (current.Version != version) return Decision.Only(CommandErrors.Mismatch(current.Version));
            var change = value is { } bytes ? new Change.Put(bytes) : Change.Deletion;
            var after = change.After(current);
            return new Decision(
                change, new Reply.Map([new("value", Reply.Of(after)), new("version", new Reply.Integer((long)after.Version))]));
        });
    }
}
