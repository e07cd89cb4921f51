using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>A whole stream as Redis models it, for dumps, imports and exports. It does not depend on the cell layout.</summary>
/// <param name="Length">The number of entries.</param>
/// <param name="Entries">The entries in ID order. They may be read lazily, and enumerated more than once.</param>
/// <param name="LastId">The highest ID that was ever added.</param>
/// <param name="MaxDeletedId">The highest ID that XDEL has removed, or 0-0.</param>
/// <param name="EntriesAdded">The number of entries that were ever added.</param>
/// <param name="Groups">The consumer groups, in name order if they come from <see cref="Of"/>.</param>
internal sealed record StreamContent(
    long Length, IEnumerable<StreamEntry> Entries, StreamId LastId, StreamId MaxDeletedId, long EntriesAdded,
    IReadOnlyList<StreamContent.Group> Groups)
{
    /// <summary>The ID of the first entry, or 0-0.</summary>
    public StreamId FirstId => Entries.Select(entry => entry.Id).FirstOrDefault();

    /// <summary>Reads a stream. Its entries are read on demand, so those of a large object only during its batch.</summary>
    /// <param name="members">The stream's cells.</param>
    /// <param name="work">The budget of the command that reads it, or null for no limit.</param>
    public static StreamContent Of(Members members, WorkBudget? work = null)
    {
        var at = default(CommandContext) with { Work = work ?? new WorkBudget { Limit = long.MaxValue } };
        var stream = new StreamDraft(new ObjectDraft(KeyValue.Of(members), ObjectType.Stream, at));
        var progress = new GroupProgress(stream);
        return new StreamContent(
            stream.Length, stream.Between(StreamId.Zero, StreamId.Highest), stream.Header.LastId, stream.Header.MaxDeletedId,
            stream.EntriesAdded, [.. ConsumerGroup.All(stream).Select(group => GroupOf(group, progress))]);
    }

    private static Group GroupOf(ConsumerGroup group, GroupProgress progress)
    {
        // One ID must stand for the positions in all ranges. If a merge left entries behind it, it moves back before them.
        var last = group.Position.LastId;
        var entriesRead = progress.EntriesRead(group.Position) ?? GroupPosition.Unknown;
        if (group.Stream.After(group.Position).Select(entry => entry.Id.Previous).FirstOrDefault() is { } before && before < last)
        {
            last = before;
            entriesRead = GroupPosition.Unknown;
        }
        // The encodings before Redis 8.8 need an owner for released entries.
        Consumer[] unnamed = group.ReleasedCount > 0 && group.FindConsumer(default) is null
            && group.Pending(StreamId.Zero, StreamId.Highest).Any(entry => entry.IsReleased)
            ? [new Consumer(default, 0, Consumer.Never)]
            : [];
        return new Group(
            group.Name, last, entriesRead, [.. unnamed, .. group.Consumers],
            [.. group.Pending(StreamId.Zero, StreamId.Highest).GroupBy(entry => entry.Id)
                .Select(deliveries => deliveries.MaxBy(entry => entry.DeliveredAt))]);
    }

    /// <summary>A consumer group.</summary>
    /// <param name="Name">Its name.</param>
    /// <param name="LastId">The last delivered ID.</param>
    /// <param name="EntriesRead">The number of entries that it has read, or -1 if that is unknown.</param>
    /// <param name="Consumers">Its consumers, in name order if they come from <see cref="Of"/>.</param>
    /// <param name="Pending">Its pending entries, in ID order if they come from <see cref="Of"/>.</param>
    public sealed record Group(
        ReadOnlyMemory<byte> Name, StreamId LastId, long EntriesRead, IReadOnlyList<Consumer> Consumers,
        IReadOnlyList<PendingEntry> Pending);
}
