using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// A command's view of a stream's entries and header. Each range (<see cref="IdRanges"/>) is a run of cells in ID order, and
/// reads merge the runs. A stream that no isolated writer has added to has one. One owner; not thread-safe.
/// <para>Invariants: (1) counts come from ranks, so they are right after a merge; (2) the last ID is at least every entry's.
/// </para>
/// </summary>
internal sealed class StreamDraft(ObjectDraft cells)
{
    private StreamHeader? _header;
    private uint[]? _ranges;

    public ObjectDraft Cells => cells;

    public bool Exists => cells.Count > 0;

    /// <summary>The number of entries, whose cells precede all others.</summary>
    public long Length => cells.Seek(CellNames.Header);

    public StreamHeader Header => _header ??= cells.Under(CellNames.Header) is { Count: > 0 } versions
        ? cells.Walk(versions).Select(cell => StreamHeader.Decode(cell.Name[CellNames.Header.Length..]))
            .Aggregate(StreamHeader.Join)
        : StreamHeader.New with { LastId = HighestKnownId };

    /// <summary>Two sides of a network partition can both count in the common range, if clients choose the IDs.</summary>
    public long EntriesAdded => Math.Max(Header.EntriesAdded, Length);

    public StreamEntry? First => Between(StreamId.Zero, StreamId.Highest).Cast<StreamEntry?>().FirstOrDefault();

    public StreamEntry? Last => Between(StreamId.Zero, StreamId.Highest, backwards: true).Cast<StreamEntry?>().FirstOrDefault();

    /// <summary>
    /// The last ID of a stream without a header: one that is partly restored, or that a group has read concurrently with its
    /// deletion.
    /// </summary>
    private StreamId HighestKnownId =>
        ConsumerGroup.All(this).Select(group => group.Position.LastId).Aggregate(Last?.Id ?? StreamId.Zero, StreamId.Max);

    /// <summary>The ranges that have entries, in ascending order.</summary>
    private uint[] Ranges => _ranges ??= [.. FindRanges()];

    /// <summary>Writes the header, which creates the stream if it does not exist.</summary>
    public void Write(StreamHeader header)
    {
        cells.ReplaceUnder(CellNames.Header, header.Encode());
        _header = header;
    }

    /// <summary>Appends an entry whose ID is above the last ID.</summary>
    public void Add(StreamEntry entry)
    {
        Write(Header.AfterAdding(entry.Id, entry.Range));
        var (name, value) = entry.ToCell();
        cells.Put(name, value);
        _ranges = null;
    }

    public StreamEntry? Find(StreamId id)
    {
        var writer = IdRanges.WriterOf(id);
        var found = cells.Find(CellNames.Entry(writer, id))
            ?? (writer == IdRanges.Common ? null : cells.Find(CellNames.Entry(IdRanges.Common, id)));
        return found is { } cell ? StreamEntry.Of(cell) : null;
    }

    /// <summary>Removes an entry, and returns whether it existed.</summary>
    public bool Delete(StreamId id)
    {
        if (Find(id) is not { } entry) return false;
        if (id > Header.MaxDeletedId) Write(Header with { MaxDeletedId = id });
        return cells.Remove(entry.ToCell().Name);
    }

    /// <summary>Enumerates the entries of an inclusive interval in ID order.</summary>
    public IEnumerable<StreamEntry> Between(StreamId first, StreamId last, bool backwards = false) =>
        Merge([.. Ranges.Select(range => cells.Between(CellNames.Entries(range), first, last))], backwards);

    /// <summary>Enumerates the entries that a group has not delivered, in ID order.</summary>
    public IEnumerable<StreamEntry> After(GroupPosition position) => Merge(RunsAfter(position), backwards: false);

    public long CountAfter(GroupPosition position) => RunsAfter(position).Sum(run => run.Count);

    public long CountBelow(StreamId id) =>
        Ranges.Sum(range => cells.Seek(CellNames.Entry(range, id)) - cells.Seek(CellNames.Entries(range)));

    /// <summary>Removes this many of the entries with the lowest IDs.</summary>
    public void RemoveOldest(long count)
    {
        if (count == 0) return;
        var runs = Ranges.Length == 1 ? [new RankRange(0, count)] : Array.ConvertAll(Ranges, range => AmongOldest(range, count));
        // From the last run to the first, so that the remaining ranks stay valid.
        for (var i = runs.Length - 1; i >= 0; i--) cells.Remove(runs[i]);
    }

    /// <summary>Returns the ranks of a range's entries that are among the stream's oldest, by binary search.</summary>
    private RankRange AmongOldest(uint range, long count)
    {
        var run = cells.Under(CellNames.Entries(range));
        var from = run.Start;
        var to = run.Start + Math.Min(run.Count, count);
        while (from < to)
        {
            var middle = (from + to) / 2;
            (from, to) = CountBelow(CellNames.IdOf(cells.MemberAt(middle))) < count ? (middle + 1, to) : (from, middle);
        }
        return run with { End = from };
    }

    private RankRange[] RunsAfter(GroupPosition position) => Array.ConvertAll(Ranges, range =>
        new RankRange(cells.SeekPast(CellNames.Entry(range, position.In(range))), cells.SeekPast(CellNames.Entries(range))));

    private IEnumerable<uint> FindRanges()
    {
        for (long rank = 0, end = Length; rank < end;)
        {
            var range = CellNames.RangeOf(cells.MemberAt(rank));
            yield return range;
            rank = cells.SeekPast(CellNames.Entries(range));
        }
    }

    private IEnumerable<StreamEntry> Merge(RankRange[] runs, bool backwards) => runs
        .Select(run => cells.Walk(run, backwards).Select(StreamEntry.Of))
        .DefaultIfEmpty([]).Aggregate((a, b) => Merge(a, b, backwards));

    /// <summary>Merges two runs that are each in ID order.</summary>
    public static IEnumerable<StreamEntry> Merge(IEnumerable<StreamEntry> a, IEnumerable<StreamEntry> b, bool backwards)
    {
        using var left = a.GetEnumerator();
        using var right = b.GetEnumerator();
        var hasLeft = left.MoveNext();
        var hasRight = right.MoveNext();
        while (hasLeft || hasRight)
        {
            var isLeft = !hasRight || (hasLeft && (left.Current.Id < right.Current.Id) != backwards);
            yield return isLeft ? left.Current : right.Current;
            if (isLeft) hasLeft = left.MoveNext();
            else hasRight = right.MoveNext();
        }
    }
}
