using KvStore.Core.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Commands on sets.</summary>
internal static class SetCommands
{
    private static readonly CommandGroup Sets = new("set", ObjectType.Set);

    public static readonly CommandTableEntry[] All =
    [
        Sets.OnObject("SADD", -3, Stores | Fast | Available, "Adds members and returns how many are new.", Add),
        Sets.OnObject("SREM", -3, Removes | Fast | NeedsMajority,
            "Removes members and returns how many existed.", SharedCommands.Remove),
        Sets.OnObject("SCARD", 2, Reads | Fast, "Counts the members.", SharedCommands.Count),
        Sets.OnObject("SISMEMBER", 3, Reads | Fast, "Checks whether a value is a member.", SharedCommands.Has),
        Sets.OnObject("SMISMEMBER", -3, Reads | Fast, "Checks for each value whether it is a member.",
            arguments => set => MemberReplies.List(arguments.From(1).Select(name => MemberReplies.Of(set.Has(name))))),
        Sets.OnObject("SMEMBERS", 2, Reads | Many, "Returns all members.", _ => set => MemberReplies.Set(set.All(), set.Count))
            with { Tips = CommandTips.OrderVaries },
        Sets.OnObject("SPOP", -2, Removes | Fast | ManyIfCounted | NeedsMajority, "Pops random members. [count]", Pop)
            with { Tips = CommandTips.Varies },
        Sets.OnObject("SRANDMEMBER", -2, Reads | ManyIfCounted, "Returns random members. [count]",
            arguments => SharedCommands.Random(arguments)) with { Tips = CommandTips.Varies },
        Sets.OnObject("SSCAN", -3, Reads | Many, "Returns one page of members. [MATCH] [COUNT]",
            arguments => MemberPages.Scan(arguments, second: null)) with { Tips = CommandTips.Varies },
        Sets.OnObjects("SMOVE", 4, KeyPositions.Two, Stores | Fast | NeedsMajority, "Moves a member to another set.", Move),
        Sets.OnObjects("SINTER", -2, KeyPositions.All, Reads | Many, "Returns the members that are in every set.",
            arguments => Show(arguments, SetAlgebra.Intersection)) with { Tips = CommandTips.OrderVaries },
        Sets.OnObjects("SUNION", -2, KeyPositions.All, Reads | Many, "Returns the members that are in any of the sets.",
            arguments => Show(arguments, SetAlgebra.Union)) with { Tips = CommandTips.OrderVaries },
        Sets.OnObjects("SDIFF", -2, KeyPositions.All, Reads | Many, "Returns the members that are only in the first set.",
            arguments => Show(arguments, SetAlgebra.Difference)) with { Tips = CommandTips.OrderVaries },
        Sets.OnObjects("SINTERSTORE", -3, KeyPositions.All, Stores | NeedsMajority, "Stores the result of SINTER.",
            arguments => Store(arguments, SetAlgebra.Intersection)),
        Sets.OnObjects("SUNIONSTORE", -3, KeyPositions.All, Stores | NeedsMajority, "Stores the result of SUNION.",
            arguments => Store(arguments, SetAlgebra.Union)),
        Sets.OnObjects("SDIFFSTORE", -3, KeyPositions.All, Stores | NeedsMajority, "Stores the result of SDIFF.",
            arguments => Store(arguments, SetAlgebra.Difference)),
        Sets.Counted("SINTERCARD", -3, before: 0, Reads, "Counts the members that are in every set. [LIMIT]", CountCommon),
    ];

    /// <summary>Writes nothing if no member is new, because in Redis that does not trigger WATCH.</summary>
    private static OnObject Add(Arguments arguments) => set =>
    {
        // A write that changes nothing would trigger WATCH. But the majority may have removed a member that a stale copy has.
        var changesNothing = !set.At.IsCutOff && arguments.From(1).All(set.Has);
        return changesNothing ? Reply.Zero : MemberReplies.Of(arguments.From(1).Count(name => set.Put(name)));
    };

    private static OnObject Pop(Arguments arguments)
    {
        var wanted = arguments.PopCount();
        return set =>
        {
            var count = Math.Min(wanted ?? 1, set.Count);
            var names = MemberReplies.List(SharedCommands.Choose(set, count, repeats: false).Select(MemberReplies.Name), count);
            foreach (var name in names.Items.Select(name => ((Reply.Bytes)name).Value).Order(BytesComparer.Order))
                set.Remove(name);
            return wanted is not null ? new Reply.Marked(ReplyMark.Members, names) : count == 0 ? Reply.None : names.Items[0];
        };
    }

    private static OnObjects Move(Arguments arguments) => drafts =>
    {
        if (drafts.Open(arguments[0], ObjectType.Set) is not { Count: > 0 } from) return Reply.Zero;
        var to = drafts.Open(arguments[1], ObjectType.Set);
        if (from == to) return MemberReplies.Of(from.Has(arguments[2]));
        if (!from.Remove(arguments[2])) return Reply.Zero;
        if (!to.Has(arguments[2])) to.Put(arguments[2]);
        return Reply.One;
    };

    private static OnObjects Show(Arguments arguments, Combination combine) =>
        drafts => MemberReplies.Set(Combine(drafts, arguments.From(0), combine));

    private static OnObjects Store(Arguments arguments, Combination combine) =>
        drafts => drafts.Store(arguments[0], ObjectType.Set, Combine(drafts, arguments.From(1), combine));

    private static OnObjects CountCommon(Arguments arguments)
    {
        var keys = arguments.AtLeast(0, 1, SharedCommands.NoKeys);
        var limit = 0L;
        if (keys >= arguments.Count) throw new RefusedException("Number of keys can't be greater than number of args");
        for (var i = (int)keys + 1; i < arguments.Count; i += 2)
            limit = arguments.Option(i) == "LIMIT"
                ? arguments.AtLeast(i + 1, 0, SharedCommands.NegativeLimit)
                : throw RefusedException.Syntax();
        return drafts => SetAlgebra.Count(Combine(drafts, arguments.From(1).Take((int)keys), SetAlgebra.Intersection), limit);
    }

    private static IEnumerable<Member> Combine(
        ObjectDrafts drafts, IEnumerable<ReadOnlyMemory<byte>> keys, Combination combine) =>
        combine([.. keys.Select(key => new WeightedSet(drafts.Open(key, ObjectType.Set)))], Math.Max)
            .Select(found => new Member(found.Name, default));
}
