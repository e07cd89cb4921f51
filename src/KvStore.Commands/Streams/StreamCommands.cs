using KvStore.Commands.Objects;
using KvStore.Core.Objects;
using static KvStore.Commands.CommandFlags;

namespace KvStore.Commands.Streams;

/// <summary>The definitions of the commands on streams.</summary>
internal static class StreamCommands
{
    private static readonly CommandGroup Streams = new("stream", ObjectType.Stream);

    private static readonly KeyRange Second = new(2, 2, 1);

    public static readonly CommandDefinition[] All =
    [
        Streams.OnObject("XADD", -5, Stores | Fast, "Appends an entry to a stream. [NOMKSTREAM] [MAXLEN|MINID] [LIMIT]",
            EntryCommands.Add) with { Tips = CommandTips.Varies },
        Streams.OnObject("XTRIM", -4, Removes, "Removes the oldest entries. MAXLEN|MINID [LIMIT]", EntryCommands.Trim)
            with { Tips = CommandTips.Varies },
        Streams.OnObject("XDEL", -3, Removes | Fast, "Removes entries by ID.", EntryCommands.Delete),
        Streams.OnObject("XSETID", -3, Stores | Fast, "Sets a stream's last ID. [ENTRIESADDED] [MAXDELETEDID]",
            EntryCommands.SetId),
        Streams.OnObject("XLEN", 2, Reads | Fast, "Returns the number of entries.",
            _ => static cells => MemberReplies.Of(new StreamDraft(cells).Length)),
        Streams.OnObject("XRANGE", -4, Reads | Many, "Returns the entries between two IDs. [COUNT]",
            arguments => EntryCommands.Range(arguments, backwards: false)),
        Streams.OnObject("XREVRANGE", -4, Reads | Many, "Like XRANGE, in descending order.",
            arguments => EntryCommands.Range(arguments, backwards: true)),
        Streams.OnObjects("XREAD", -4, KeyRange.None, Reads | Many,
            "Returns the entries after an ID. [COUNT] [BLOCK]",
            ReadCommands.Read, StreamRead.KeysOf("XREAD")),
        Streams.OnObjects("XREADGROUP", -7, KeyRange.None, Stores | Many,
            "Delivers new or pending entries to a consumer of a group. [COUNT] [BLOCK] [NOACK]",
            ReadCommands.Read, StreamRead.KeysOf("XREADGROUP")),
        Streams.OnObjects("XGROUP", -2, Second, Stores,
            "Manages consumer groups: CREATE, SETID, DESTROY, CREATECONSUMER and DELCONSUMER.", GroupCommand.Parse)
            with { Subcommands = GroupCommand.Subcommands },
        Streams.OnObject("XACK", -4, Removes | Fast, "Acknowledges pending entries.", PendingCommands.Acknowledge),
        Streams.OnObject("XPENDING", -3, Reads | Many, "Returns a group's pending entries, or a summary of them. [IDLE]",
            PendingCommands.List) with { Tips = CommandTips.Varies },
        Streams.OnObject("XCLAIM", -6, Stores | Many,
            "Transfers pending entries to a consumer. [IDLE] [TIME] [RETRYCOUNT] [FORCE] [JUSTID] [LASTID]",
            PendingCommands.Claim) with { Tips = CommandTips.Varies },
        Streams.OnObject("XAUTOCLAIM", -6, Stores | Many, "Finds idle pending entries and claims them. [COUNT] [JUSTID]",
            PendingCommands.AutoClaim) with { Tips = CommandTips.Varies },
        Streams.OnObjects("XINFO", -2, Second, Reads | Many, "Describes a stream: STREAM [FULL], GROUPS and CONSUMERS.",
            InfoCommand.Parse) with { Subcommands = InfoCommand.Subcommands },
        CommandDefinition.Internal(StreamRead.LastIdCommand, 2, KeyRange.One, _ => Streams.CommandOf(
            Reads | NeedsMembers,
            static (current, at) =>
                Decision.Only(StreamReplies.Of(new StreamDraft(new ObjectDraft(current, ObjectType.Stream, at)).Header.LastId)))),
    ];
}
