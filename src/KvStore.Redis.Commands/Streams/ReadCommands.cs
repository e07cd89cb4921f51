using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>XREAD and XREADGROUP. They reply with a null list if there is nothing to read, and never wait.</summary>
internal static class ReadCommands
{
    /// <summary>
    /// What a group delivers from one stream in one call, so that a consumer without COUNT can work through any backlog.
    /// </summary>
    private const int MaxDelivered = 10_000, MaxDeliveredBytes = 4 * 1024 * 1024;

    /// <summary>CLAIM examines this many pending entries, from the lowest ID.</summary>
    private const int MaxExamined = 100_000;

    /// <summary>The bytes that a field's name or value adds to a reply, besides its length.</summary>
    private const int FieldOverhead = 16;

    public static OnObjects Read(Arguments arguments)
    {
        var read = StreamRead.Parse(arguments);
        return drafts =>
        {
            var streams = read.Keys.Select((key, i) => Open(drafts, read, i)).ToList();
            var found = StreamReplies.List(
                from i in Enumerable.Range(0, streams.Count)
                let entries = Serve(read, streams[i].Stream, streams[i].After)
                where entries is not null
                select new Reply.List([new Reply.Bytes(read.Keys[i]), entries]));
            return found.Items.Count == 0 ? MemberReplies.NoList : new Reply.Marked(ReplyMark.Keyed, found);
        };
    }

    /// <summary>Opens a stream and resolves its ID. As in Redis, the highest ID stands for <c>&gt;</c>.</summary>
    private static (StreamDraft Stream, StreamId After) Open(ObjectDrafts drafts, StreamRead read, int index)
    {
        var stream = new StreamDraft(drafts.Open(read.Keys[index], ObjectType.Stream));
        if (read.Group is var (group, _) && ConsumerGroup.Find(stream, group) is null)
            throw StreamReplies.NoGroup(read.Keys[index], group, " in XREADGROUP with GROUP option");
        return (stream, read.Ids[index].Span switch
        {
            [(byte)'$' or (byte)'+'] and [var symbol] when read.Group is not null => throw new RefusedException(
                $"The {(char)symbol} ID is meaningless in the context of XREADGROUP: you want to read the history of this "
                + "consumer by specifying a proper ID, or use the > ID to get new messages. "
                + $"The {(char)symbol} ID would just return an empty result set."),
            [(byte)'$'] => stream.Header.LastId,
            [(byte)'+'] => stream.Last?.Id.Previous ?? StreamId.Zero,
            [(byte)'>'] when read.Group is null => throw new RefusedException(
                "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."),
            [(byte)'>'] => StreamId.Highest,
            var text => StreamId.Parse(text) ?? throw StreamArguments.InvalidId(),
        });
    }

    /// <summary>Returns the entries from one stream, or null if the reply omits the stream.</summary>
    private static Reply.List? Serve(StreamRead read, StreamDraft stream, StreamId after)
    {
        if (read.Group is var (name, consumer))
        {
            var group = ConsumerGroup.Find(stream, name)!;
            return after.Next is { } first ? Redeliver(group, consumer, first, read.Count) : Deliver(group, consumer, read);
        }
        return after.Next is { } next
            && StreamReplies.Of(stream.Between(next, StreamId.Highest).AtMost(read.Count)) is { Items.Count: > 0 } entries
            ? entries
            : null;
    }

    private static Reply.List? Deliver(ConsumerGroup group, ReadOnlyMemory<byte> consumer, StreamRead read)
    {
        var bytes = 0L;
        var deliveries = (read.MinIdle is { } minIdle ? Claimable(group, minIdle) : [])
            .Concat(group.Stream.After(group.Position).Select(entry => new Delivery(entry, Earlier: null)))
            .AtMost(read.Count).Take(MaxDelivered)
            .TakeWhile((delivery, index) => (bytes += delivery.Bytes) <= MaxDeliveredBytes || index == 0).ToList();
        if (deliveries.Count == 0)
        {
            group.MarkSeen(consumer);
            return null;
        }
        var position = group.Position;
        var progress = new GroupProgress(group.Stream);
        foreach (var (entry, earlier) in deliveries)
        {
            if (earlier is null) position = progress.After(position, entry);
            if (earlier is not null || !read.NoAck)
                group.Assign(new PendingEntry(entry.Id, consumer, group.Now, earlier?.NextDeliveries ?? 1));
        }
        group.Touch(consumer, isActive: !read.NoAck || deliveries[0].Earlier is not null, position);
        return StreamReplies.List(
            deliveries.Select(one => read.MinIdle is null ? StreamReplies.Of(one.Entry) : one.WithHistory(group.Now)));
    }

    /// <summary>Enumerates the idle pending entries that still exist, from the longest idle.</summary>
    private static IEnumerable<Delivery> Claimable(ConsumerGroup group, long minIdle)
    {
        var idle = group.Pending(group.Stream.First?.Id ?? StreamId.Highest, StreamId.Highest).Take(MaxExamined)
            .Where(pending => pending.IdleAt(group.Now) >= minIdle).OrderBy(pending => pending.DeliveredAt);
        foreach (var pending in idle)
        {
            // After a merge, only the latest delivery counts.
            if (group.FindPending(pending.Id) is { } latest && latest.Consumer.Span.SequenceEqual(pending.Consumer.Span)
                && group.Stream.Find(pending.Id) is { } entry)
                yield return new Delivery(entry, pending);
        }
    }

    /// <summary>Returns the consumer's pending entries. One that was deleted from the stream has no fields.</summary>
    private static Reply.List Redeliver(ConsumerGroup group, ReadOnlyMemory<byte> consumer, StreamId first, long count)
    {
        var entries = StreamReplies.List(group.PendingOf(consumer, first, StreamId.Highest).AtMost(count).Select(pending =>
        {
            if (group.Stream.Find(pending.Id) is not { } entry)
                return new Reply.List([StreamReplies.Of(pending.Id), MemberReplies.NoList]);
            group.Assign(pending with { DeliveredAt = group.Now, Deliveries = pending.NextDeliveries });
            return StreamReplies.Of(entry);
        }));
        if (entries.Items.Count > 0) group.Touch(consumer, isActive: false);
        else group.MarkSeen(consumer);
        return entries;
    }

    /// <summary>An entry to deliver, with its previous delivery if it is claimed.</summary>
    private sealed record Delivery(StreamEntry Entry, PendingEntry? Earlier)
    {
        public long Bytes => Entry.Encoded.Length + (long)Entry.Fields().Length * FieldOverhead;

        public Reply.List WithHistory(long now) => new(
        [
            .. ((Reply.List)StreamReplies.Of(Entry)).Items, MemberReplies.Of(Earlier?.IdleAt(now) ?? 0),
            MemberReplies.Of(Earlier?.Deliveries ?? 0),
        ]);
    }
}
