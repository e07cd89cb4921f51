using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Streams;

/// <summary>The definitions of the commands on streams.</summary>
internal static class StreamCommands
{
    private static readonly CommandGroup Streams = new("stream", ObjectType.Stream);

    private static readonly KeyPositions Second = new(2, 2, 1);

    /// <summary>The forms that Redis sends only to its replicas. Clients cannot send them.</summary>
    public static readonly CommandTableEntry[] Replicated =
    [
        Streams.OnObject("XADD", -5, Stores, "", arguments => EntryCommands.Add(arguments, isReplicated: true)),
        Streams.OnObject("XTRIM", -4, Removes, "", arguments => EntryCommands.Trim(arguments, isReplicated: true)),
    ];

    public static readonly CommandTableEntry[] All =
    [
        Streams.OnObject("XADD", -5, Stores | Fast | NeedsMajority,
            "Appends an entry to a stream, and trims it like XTRIM. [NOMKSTREAM] [IDMP|IDMPAUTO]",
            EntryCommands.Add) with { Tips = CommandTips.Varies },
        Streams.OnObject("XTRIM", -4, Removes | NeedsMajority,
            "Removes the oldest entries. MAXLEN|MINID [LIMIT] [KEEPREF|DELREF|ACKED]",
            EntryCommands.Trim) with { Tips = CommandTips.Varies },
        Streams.OnObject("XDEL", -3, Removes | Fast | NeedsMajority, "Removes entries by ID.", EntryCommands.Delete),
        Streams.OnObject("XDELEX", -5, Removes | Fast | NeedsMajority,
            "Like XDEL, with a reply for each ID. [KEEPREF|DELREF|ACKED]",
            EntryRemoval.Delete),
        Streams.OnObject("XACKDEL", -6, Removes | Fast | NeedsMajority,
            "Acknowledges and removes entries. [KEEPREF|DELREF|ACKED]",
            EntryRemoval.AcknowledgeAndDelete),
        Streams.OnObject("XNACK", -7, Stores | Fast | NeedsMajority,
            "Releases pending entries for other consumers. [RETRYCOUNT] [FORCE]",
            PendingCommands.Release),
        Streams.OnObject("XCFGSET", -2, Stores | Fast | NeedsMajority,
            "Sets how long and how many IDs of XADD IDMP are remembered.",
            IdempotentAdds.Configure),
        Streams.OnObjects("XIDMPRECORD", 5, KeyPositions.One, Stores | Fast | NeedsMajority,
            "Remembers an existing entry for XADD IDMP.",
            IdempotentAdds.Record),
        Streams.OnObject("XSETID", -3, Stores | Fast | NeedsMajority, "Sets a stream's last ID. [ENTRIESADDED] [MAXDELETEDID]",
            EntryCommands.SetId),
        Streams.OnObject("XLEN", 2, Reads | Fast, "Returns the number of entries.",
            _ => static cells => MemberReplies.Of(new StreamDraft(cells).Length)),
        Streams.OnObject("XRANGE", -4, Reads | Many, "Returns the entries between two IDs. [COUNT]",
            arguments => EntryCommands.Range(arguments, backwards: false)),
        Streams.OnObject("XREVRANGE", -4, Reads | Many, "Like XRANGE, in descending order.",
            arguments => EntryCommands.Range(arguments, backwards: true)),
        Streams.OnObjects("XREAD", -4, KeyPositions.None, Reads | Many,
            "Returns the entries after an ID. [COUNT] [BLOCK]",
            ReadCommands.Read, StreamRead.KeysOf("XREAD")),
        Streams.OnObjects("XREADGROUP", -7, KeyPositions.None, Stores | Many | NeedsMajority,
            "Delivers new or pending entries to a consumer of a group. [COUNT] [BLOCK] [CLAIM] [NOACK]",
            ReadCommands.Read, StreamRead.KeysOf("XREADGROUP")),
        Streams.OnObjects("XGROUP", -2, Second, Stores | NeedsMajority,
            "Manages consumer groups: CREATE, SETID, DESTROY, CREATECONSUMER and DELCONSUMER.", GroupCommand.Parse)
            with { Subcommands = GroupCommand.Subcommands },
        Streams.OnObject("XACK", -4, Removes | Fast | NeedsMajority, "Acknowledges pending entries.",
            PendingCommands.Acknowledge),
        Streams.OnObject("XPENDING", -3, Reads | Many, "Returns a group's pending entries, or a summary of them. [IDLE]",
            PendingCommands.List) with { Tips = CommandTips.Varies },
        Streams.OnObject("XCLAIM", -6, Stores | Many | NeedsMajority,
            "Transfers pending entries to a consumer. [IDLE] [TIME] [RETRYCOUNT] [FORCE] [JUSTID] [LASTID]",
            PendingCommands.Claim) with { Tips = CommandTips.Varies },
        Streams.OnObject("XAUTOCLAIM", -6, Stores | Many | NeedsMajority,
            "Finds idle pending entries and claims them. [COUNT] [JUSTID]",
            PendingCommands.AutoClaim) with { Tips = CommandTips.Varies },
        Streams.OnObjects("XINFO", -2, Second, Reads | Many, "Describes a stream: STREAM [FULL], GROUPS and CONSUMERS.",
            StreamInfoCommand.Parse) with { Subcommands = StreamInfoCommand.Subcommands },
        CommandTableEntry.Internal(StreamRead.LastIdCommand, 2, KeyPositions.One, _ => Streams.CommandOf(
            Reads | NeedsMembers,
            static (current, at) =>
                Decision.Only(StreamReplies.Of(new StreamDraft(new ObjectDraft(current, ObjectType.Stream, at)).Header.LastId)))),
    ];
}
