using System.Diagnostics;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// A stream in the form in which files hold it: a sequence of small items, so that it need not fit in memory. The entries come
/// first, then the counters, then each group with its consumers and pending entries, and last what it keeps for
/// <see cref="IdempotentAdds"/>. A closed set.
/// </summary>
internal abstract record StreamItem
{
    private StreamItem()
    {
    }

    /// <summary>Whether a cell is an entry.</summary>
    public static bool IsEntry(Member cell) => cell.Name.Span.SequenceCompareTo(CellNames.Header) < 0;

    /// <summary>Whether a cell is one of <see cref="IdempotentAdds"/>.</summary>
    public static bool IsOfIdempotence(Member cell) => cell.Name.Span[0] >= CellNames.IdempotenceKind;

    public static IEnumerable<StreamItem> AllOf(StreamContent stream)
    {
        foreach (var entry in stream.Entries) yield return new Entry(entry);
        yield return new Counters(stream.LastId, stream.MaxDeletedId, stream.EntriesAdded);
        foreach (var group in stream.Groups)
        {
            yield return new Group(group.Name, group.LastId, group.EntriesRead);
            foreach (var consumer in group.Consumers) yield return new GroupConsumer(group.Name, consumer);
            foreach (var pending in group.Pending) yield return new Pending(group.Name, pending);
        }
    }

    /// <summary>Decodes a cell. Returns null for one of an index.</summary>
    public static StreamItem? Of(Member cell)
    {
        if (IsEntry(cell)) return new Entry(StreamEntry.Of(cell));
        if (cell.Name.Span.StartsWith(CellNames.Header))
        {
            var header = StreamHeader.Decode(cell.Name[CellNames.Header.Length..]);
            return new Counters(header.LastId, header.MaxDeletedId, header.EntriesAdded);
        }
        if (IsOfIdempotence(cell)) return OfIdempotence(cell);
        var group = CellNames.GroupOf(cell);
        if (PrefixOf(CellNames.Consumers(group)) is { } consumers) return new GroupConsumer(group, Consumer.Of(cell, consumers));
        if (PrefixOf(CellNames.Pending(group)) is { } pending) return new Pending(group, PendingEntry.Of(cell, pending));
        return PrefixOf(CellNames.Group(group)) is { } state && GroupPosition.Decode(cell.Name[state..]) is var position
            ? new Group(group, position.LastId, position.EntriesRead)
            : null;

        int? PrefixOf(byte[] prefix) => cell.Name.Span.StartsWith(prefix) ? prefix.Length : null;
    }

    /// <summary>Returns the cells that store it.</summary>
    public Member[] ToCells() => this switch
    {
        Entry entry => [(entry.Value with { Range = IdRanges.Common }).ToCell()],
        Counters counters => Named(
            CellNames.Header,
            (StreamHeader.New with { LastId = counters.LastId, MaxDeletedId = counters.MaxDeletedId })
                .WithEntriesAdded(counters.EntriesAdded).Encode()),
        Group group => Named(CellNames.Group(group.Name.Span), GroupPosition.At(group.LastId, group.EntriesRead).Encode()),
        GroupConsumer consumer => [consumer.Value.ToCell(consumer.GroupName.Span)],
        Pending pending => pending.Value.ToCells(pending.GroupName.Span),
        Idempotence state => [state.Value.ToCell()],
        IdempotentAdd add => Array.ConvertAll(IdempotentAdds.CellsOf(add.Name, add.Id), name => new Member(name, default)),
        _ => throw new UnreachableException(),
    };

    private static StreamItem? OfIdempotence(Member cell)
    {
        if (cell.Name.Span[0] == CellNames.IdempotenceKind) return new Idempotence(IdempotenceState.Of(cell));
        if (cell.Name.Span[0] != CellNames.AddByNameKind) return null;
        var (name, id) = IdempotentAdds.AdditionOf(cell);
        return new IdempotentAdd(name, id);
    }

    private static Member[] Named(ReadOnlySpan<byte> prefix, byte[] state) =>
        [new Member((byte[])[.. prefix, .. state], default)];

    public sealed record Entry(StreamEntry Value) : StreamItem;

    public sealed record Counters(StreamId LastId, StreamId MaxDeletedId, long EntriesAdded) : StreamItem;

    public sealed record Group(ReadOnlyMemory<byte> Name, StreamId LastId, long EntriesRead) : StreamItem;

    public sealed record GroupConsumer(ReadOnlyMemory<byte> GroupName, Consumer Value) : StreamItem;

    public sealed record Pending(ReadOnlyMemory<byte> GroupName, PendingEntry Value) : StreamItem;

    public sealed record Idempotence(IdempotenceState Value) : StreamItem;

    public sealed record IdempotentAdd(AddName Name, StreamId Id) : StreamItem;
}
