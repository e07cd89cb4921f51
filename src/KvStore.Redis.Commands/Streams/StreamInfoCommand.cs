using System.Collections.Immutable;
using KvStore.Core.Objects;
using static KvStore.Redis.Commands.Streams.StreamReplies;

namespace KvStore.Redis.Commands.Streams;

/// <summary>XINFO: <c>subcommand key ...</c></summary>
internal static class StreamInfoCommand
{
    public static readonly ImmutableArray<Subcommand> Subcommands =
        [new("CONSUMERS", 4, CommandTips.Varies), new("GROUPS", 3), new("HELP", 2), new("STREAM", -3)];

    private const int DefaultCount = 10;

    public static OnObjects Parse(Arguments arguments)
    {
        var subcommand = arguments.SubcommandOf(Subcommands);
        if (subcommand == "HELP")
            return _ => Help("XINFO STREAM key [FULL [COUNT count]]", "XINFO GROUPS key", "XINFO CONSUMERS key group");
        return drafts =>
        {
            var stream = new StreamDraft(drafts.Open(arguments[1], ObjectType.Stream));
            if (!stream.Exists) throw NoSuchKey();
            return subcommand switch
            {
                "GROUPS" => Groups(stream),
                "CONSUMERS" =>
                    Consumers(ConsumerGroup.Find(stream, arguments[2]) ?? throw NoGroupInStream(arguments[1], arguments[2])),
                _ => arguments.Count == 2 ? Brief(stream) : Full(stream, CountOf(arguments)),
            };
        };
    }

    private static long CountOf(Arguments arguments)
    {
        if (arguments.Option(2) != "FULL" || (arguments.Count != 3 && (arguments.Count != 5 || arguments.Option(3) != "COUNT")))
            throw arguments.SubcommandSyntax();
        if (arguments.Count == 3) return DefaultCount;
        var count = arguments.Integer(4);
        return count >= 0 ? count : DefaultCount;
    }

    private static Reply.List Groups(StreamDraft stream)
    {
        var progress = new GroupProgress(stream);
        return List(ConsumerGroup.All(stream).Select(group => Map(
            ("name", new Reply.Bytes(group.Name)), ("consumers", Of(group.ConsumerCount)), ("pending", Of(group.PendingCount)),
            ("last-delivered-id", Of(group.Position.LastId)), ("entries-read", Of(progress.EntriesRead(group.Position))),
            ("lag", Of(progress.Lag(group.Position))))));
    }

    private static Reply.List Consumers(ConsumerGroup group) => List(group.Consumers.Select(consumer => Map(
        ("name", new Reply.Bytes(consumer.Name)), ("pending", Of(group.PendingCountOf(consumer.Name))),
        ("idle", Of(Math.Max(0, group.Now - consumer.SeenAt))),
        ("inactive", Of(consumer.ActiveAt == Consumer.Never ? -1 : Math.Max(0, group.Now - consumer.ActiveAt))))));

    private static Reply Brief(StreamDraft stream) => Map(
        [
            .. Counters(stream), ("groups", Of(ConsumerGroup.All(stream).LongCount())),
            ("first-entry", stream.First is { } first ? Of(first) : Reply.None),
            ("last-entry", stream.Last is { } last ? Of(last) : Reply.None),
        ]);

    private static Reply Full(StreamDraft stream, long count)
    {
        var progress = new GroupProgress(stream);
        return Map(
            [
                .. Counters(stream), ("entries", Of(stream.Between(StreamId.Zero, StreamId.Highest).AtMost(count))),
                ("groups", List(ConsumerGroup.All(stream).Select(group => Full(group, progress, count)))),
            ]);
    }

    private static Reply Full(ConsumerGroup group, GroupProgress progress, long count) => Map(
    [
        ("name", new Reply.Bytes(group.Name)), ("last-delivered-id", Of(group.Position.LastId)),
        ("entries-read", Of(progress.EntriesRead(group.Position))), ("lag", Of(progress.Lag(group.Position))),
        ("pel-count", Of(group.PendingCount)), .. Released(group),
        ("pending", List(group.Pending(StreamId.Zero, StreamId.Highest).AtMost(count).Select(entry =>
            new Reply.List([Of(entry.Id), new Reply.Bytes(entry.Consumer), Of(entry.DeliveredAt), Of(entry.Deliveries)])))),
        ("consumers", List(group.Consumers.Select(consumer => Full(group, consumer, count)))),
    ]);

    /// <summary>Older clients reject the field, so only a group with released entries has it.</summary>
    private static (string, Reply)[] Released(ConsumerGroup group)
    {
        var count = group.ReleasedCount;
        return count > 0 ? [("nacked-count", Of(count))] : [];
    }

    private static Reply Full(ConsumerGroup group, Consumer consumer, long count) => Map(
        ("name", new Reply.Bytes(consumer.Name)), ("seen-time", Of(consumer.SeenAt)), ("active-time", Of(consumer.ActiveAt)),
        ("pel-count", Of(group.PendingCountOf(consumer.Name))),
        ("pending", List(group.PendingOf(consumer.Name, StreamId.Zero, StreamId.Highest).AtMost(count).Select(entry =>
            new Reply.List([Of(entry.Id), Of(entry.DeliveredAt), Of(entry.Deliveries)])))));

    private static (string, Reply)[] Counters(StreamDraft stream)
    {
        // There is no radix tree, but clients require its sizes. These are estimates of what Redis would report.
        var blocks = (stream.Length + StreamTrim.BlockEntries - 1) / StreamTrim.BlockEntries;
        return
        [
            ("length", Of(stream.Length)), ("radix-tree-keys", Of(blocks)), ("radix-tree-nodes", Of(blocks + 1)),
            ("last-generated-id", Of(stream.Header.LastId)), ("max-deleted-entry-id", Of(stream.Header.MaxDeletedId)),
            ("entries-added", Of(stream.EntriesAdded)), ("recorded-first-entry-id", Of(stream.First?.Id ?? StreamId.Zero)),
            .. new IdempotentAdds(stream).Describe(),
        ];
    }
}
