using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;

namespace KvStore.Transfer.Journals;

/// <summary>
/// Reads all events of a journal for an export. Imported events come first, by their orderings. The others follow the index of
/// all events, or their times if there is none. Not thread-safe.
/// </summary>
internal sealed class JournalScan(ClusterJournal journal, IReadOnlyList<ProjectionOffset> offsets, Action<string, long> progress)
    : IDisposable
{
    /// <summary>The kinds of joined records, in their order for one event. The entries of projections come first.</summary>
    private const byte OfAll = ExportOrder.MaxOffsets, OfEvent = OfAll + 1, OfHead = OfAll + 2;

    private readonly SortedRecords<(long SequenceNr, ulong Processed, ulong Pending)> _events = new();
    private readonly SortedRecords<long> _deleted = new();
    private readonly long[] _processed = new long[offsets.Count];
    private long _rows;

    public IEnumerable<ExportedEvent> Events => ExportOrder.Arrange(
        _events.Read().Select(
            one => new ExportedEvent(one.Name, one.Value.SequenceNr, one.Value.Processed, one.Value.Pending, one.Bytes)),
        [.. _processed]);

    /// <summary>The highest sequence numbers that no event carries.</summary>
    public IEnumerable<(Key Id, long Highest)> Deleted => _deleted.Read().Select(one => (one.Name, one.Value));

    public static EventPayload PayloadOf(Key id, JournalEvent stored) => EventPayload.Decode(stored.Payload)
        ?? throw new TransferAbortedException($"Event {stored.SequenceNr} of {SqlValues.Quote(id)} has an unknown format.");

    public async Task Run()
    {
        using var joined = new SortedRecords<Joined>();
        for (var i = 0; i < offsets.Count; i++) await AddIndex(joined, await IndexOf(offsets[i]), (byte)i);
        if (journal.Layout.IndexesAll) await AddIndex(joined, JournalKeys.AllEvents, OfAll);
        await foreach (var row in journal.Rows(JournalKeys.HeadArea))
        {
            var id = JournalKeys.IdOf(row.Key);
            var head = JournalHead.Decode(row.Value);
            if (head.IsPurged)
                throw new TransferAbortedException($"The purge of {SqlValues.Quote(id)} is unfinished. Run it again first.");
            Add(joined, id, new Joined(head.Highest, OfHead));
        }
        await foreach (var row in journal.Rows(JournalKeys.EventArea))
            Add(joined, JournalKeys.IdOf(row.Key), new Joined(JournalKeys.NumberOf(row.Key), OfEvent), row.Value);
        Rank(joined);
    }

    public void Dispose()
    {
        _events.Dispose();
        _deleted.Dispose();
    }

    private async Task<Key> IndexOf(ProjectionOffset projection)
    {
        var index = projection.Tag is null ? JournalKeys.AllEvents : JournalKeys.Tag(SqlValues.Name(projection.Tag));
        var last = await journal.Reader.LastOffset(index);
        var floor = JournalKeys.ReadCounter((await journal.Reader.Get(journal.Reader.Slice(0), JournalKeys.OffsetFloor))[0]);
        return projection.Offset <= (last == 0 ? 0 : Math.Max(last, floor))
            ? index
            : throw new TransferAbortedException(
                $"Index {SqlValues.Quote(index)} ends at offset {last}, before {projection.Offset}. Check --offset. "
                + "A projection of a tag without events needs none.");
    }

    private async Task AddIndex(SortedRecords<Joined> joined, Key index, byte kind)
    {
        await journal.Reader.AwaitIndex(index);
        for (long after = 0, last = 1; after < last;)
        {
            (var entries, after, last) = await journal.Reader.Entries(index, after, chunks: int.MaxValue);
            foreach (var (_, chunk, entry) in entries)
                Add(joined, entry.Id, new Joined(entry.SequenceNr, kind, chunk, entry.Offset));
        }
    }

    private void Add(SortedRecords<Joined> joined, Key id, Joined value, ReadOnlyMemory<byte> row = default)
    {
        joined.Add([.. JournalKeys.Event(id, value.SequenceNr), value.Kind], id, value, row.Span);
        progress("reading the journal", ++_rows);
    }

    private void Rank(SortedRecords<Joined> joined)
    {
        var entries = new List<Joined>();
        var current = default(Key);
        var last = 0L;
        var rank = 0L;
        var count = 0L;
        foreach (var (id, value, row) in joined.Read())
        {
            if (id != current)
            {
                entries = [];
                current = id;
                last = 0;
                rank = 0;
            }
            if (value.Kind < OfEvent) entries.Add(value);
            if (value.Kind == OfHead && value.SequenceNr > last) _deleted.Add(id.Span, id, value.SequenceNr);
            if (value.Kind != OfEvent) continue;
            var stored = JournalEvent.Decode(last = value.SequenceNr, row, out var chunk);
            var processed = 0UL;
            var pending = 0UL;
            var isImported = journal.Layout.IsImported(chunk);
            foreach (var entry in entries.Where(entry => entry.SequenceNr == stored.SequenceNr && entry.Chunk == chunk))
            {
                if (entry.Kind == OfAll) rank = Math.Max(rank, entry.Offset);
                else if (entry.Offset > offsets[entry.Kind].Offset) pending |= 1UL << entry.Kind;
                else
                {
                    processed |= 1UL << entry.Kind;
                    _processed[entry.Kind]++;
                }
            }
            entries.Clear();
            if (!journal.Layout.IndexesAll) rank = Math.Max(rank, PayloadOf(id, stored).Timestamp);
            var place = RowKeys.BigEndian(isImported ? (ulong)chunk : (ulong)rank | 1UL << 63);
            _events.Add([.. place, .. JournalKeys.Event(id, last)], id, (last, processed, pending), row.Span);
            progress("sorting events", ++count);
        }
    }

    private readonly record struct Joined(long SequenceNr, byte Kind, long Chunk = 0, long Offset = 0);
}
