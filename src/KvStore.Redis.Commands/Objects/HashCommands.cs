using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Commands on hashes.</summary>
internal static class HashCommands
{
    private static readonly CommandGroup Hashes = new("hash", ObjectType.Hash);

    private static readonly byte[] Zero = [(byte)'0'];

    public static readonly CommandTableEntry[] All =
    [
        Hashes.OnObject("HSET", -4, Stores | Fast | Available, "Sets fields and returns how many are new.",
            arguments => Set(arguments, MemberReplies.Of)),
        Hashes.OnObject("HMSET", -4, Stores | Fast | Available, "Sets fields.", arguments => Set(arguments, _ => Reply.Ok)),
        Hashes.OnObject("HSETNX", 4, Stores | Fast | NeedsMajority, "Sets a field unless it exists.",
            arguments => hash => MemberReplies.Of(!hash.Has(arguments[1]) && hash.Put(arguments[1], arguments[2]))),
        Hashes.OnObject("HGET", 3, Reads | Fast, "Returns a field's value.", arguments => hash => Get(hash, arguments[1])),
        Hashes.OnObject("HMGET", -3, Reads | Fast | Many, "Returns the values of the given fields.",
            arguments => hash => MemberReplies.List(arguments.From(1).Select(name => Get(hash, name)))),
        Hashes.OnObject("HDEL", -3, Removes | Fast | NeedsMajority,
            "Removes fields and returns how many existed.", SharedCommands.Remove),
        Hashes.OnObject("HLEN", 2, Reads | Fast, "Counts the fields.", SharedCommands.Count),
        Hashes.OnObject("HEXISTS", 3, Reads | Fast, "Checks whether a field exists.", SharedCommands.Has),
        Hashes.OnObject("HSTRLEN", 3, Reads | Fast, "Returns the length of a field's value in bytes.",
            arguments => hash => MemberReplies.Of(hash.Find(arguments[1])?.Value.Length ?? 0)),
        Hashes.OnObject("HKEYS", 2, Reads | Many, "Returns the field names.",
            _ => hash => MemberReplies.Strings(hash.All(), static entry => entry.Name, hash.Count))
            with { Tips = CommandTips.OrderVaries },
        Hashes.OnObject("HVALS", 2, Reads | Many, "Returns the values of all fields.",
            _ => hash => MemberReplies.Strings(hash.All(), static entry => entry.Value, hash.Count))
            with { Tips = CommandTips.OrderVaries },
        Hashes.OnObject("HGETALL", 2, Reads | Many, "Returns every field with its value.",
            _ => hash =>
                new Reply.Marked(ReplyMark.Pairs, MemberReplies.Interleaved(hash.All(), MemberReplies.Value, hash.Count)))
            with { Tips = CommandTips.OrderVaries },
        Hashes.OnObject("HINCRBY", 4, Stores | Fast | NeedsMajority, "Increments a field by an integer.", Add),
        Hashes.OnObjects("HINCRBYFLOAT", 4, KeyPositions.One, Stores | Fast | NeedsMajority,
            "Increments a field by a floating-point number.",
            AddFraction),
        Hashes.OnObject("HRANDFIELD", -2, Reads | ManyIfCounted, "Returns random fields. [count [WITHVALUES]]",
            arguments => SharedCommands.Random(arguments, "WITHVALUES", MemberReplies.Value)) with { Tips = CommandTips.Varies },
        Hashes.OnObject("HSCAN", -3, Reads | Many, "Returns one page of fields and values. [MATCH] [COUNT] [NOVALUES]",
            arguments => MemberPages.Scan(arguments, MemberReplies.Value)) with { Tips = CommandTips.Varies },
    ];

    private static Reply Get(ObjectDraft hash, ReadOnlyMemory<byte> name) =>
        hash.Find(name) is { } found ? MemberReplies.Value(found) : Reply.None;

    private static OnObject Set(Arguments arguments, Func<long, Reply> reply) => arguments.Count % 2 == 0
        ? throw arguments.WrongNumber()
        : hash =>
        {
            var before = hash.Count;
            for (var i = 1; i < arguments.Count; i += 2) hash.Put(arguments[i], arguments[i + 1]);
            return reply(hash.Count - before);
        };

    private static OnObject Add(Arguments arguments)
    {
        var amount = arguments.Integer(2);
        return hash =>
        {
            var found = hash.Find(arguments[1]) ?? new Member(arguments[1], Zero);
            if (!ArgumentParser.TryInteger(found.Value, out var before))
                throw new RefusedException("hash value is not an integer");
            if (amount < 0 ? before < long.MinValue - amount : before > long.MaxValue - amount) return CommandErrors.Overflow;
            hash.Put(found with { Value = ArgumentParser.OfInteger(before + amount) });
            return MemberReplies.Of(before + amount);
        };
    }

    /// <summary>
    /// Implements HINCRBYFLOAT. The increment is parsed during execution, so that parsing counts against the work budget, and
    /// before the key's type is checked.
    /// </summary>
    private static OnObjects AddFraction(Arguments arguments) => drafts =>
    {
        var amount = LongDouble.Read(arguments[2].Span, drafts.Work) ?? throw new RefusedException(DoubleText.NotOne);
        if (amount.IsInfinite) throw new RefusedException("value is NaN or Infinity");
        var hash = drafts.Open(arguments[0], ObjectType.Hash);
        var found = hash.Find(arguments[1]) ?? new Member(arguments[1], Zero);
        var before = LongDouble.Read(found.Value.Span, drafts.Work);
        var sum = LongDouble.WriteSum(before ?? throw new RefusedException("hash value is not a float"), amount);
        hash.Put(found with { Value = sum });
        return new Reply.Bytes(sum);
    };
}
