using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;

namespace KvStore.Transfer.Journals;

/// <summary>Pairs the ids and snapshots of a source with those of the journal, in bounded memory. Not thread-safe.</summary>
internal sealed class JournalComparison : IDisposable
{
    /// <summary>With more ids that have late events, all events are sent again.</summary>
    private const int MaxLateIds = 50_000;

    private const long Absent = -1;

    private readonly SortedRecords<(EntitySummary Source, long Highest, long DeletedTo)> _entities = new();
    private readonly SortedRecords<(long SequenceNr, long SourceTime, long StoredTime)> _snapshots = new();

    public long Ids { get; private set; }

    public long Events { get; private set; }

    public long Snapshots { get; private set; }

    public long LastOrdering { get; private set; }

    /// <summary>The ordering after which events may be missing.</summary>
    public long Start { get; private set; }

    public IEnumerable<SnapshotKey> NewSnapshots => PairedSnapshots()
        .Where(pair => pair.Source.Timestamp != Absent && pair.Source.Timestamp != pair.StoredTime).Select(pair => pair.Source);

    public IEnumerable<SnapshotKey> DeletedSnapshots => PairedSnapshots()
        .Where(pair => pair.Source.Timestamp == Absent).Select(pair => pair.Source with { Timestamp = pair.StoredTime });

    /// <summary>Reads both sides. The journal is null if it does not exist yet.</summary>
    /// <exception cref="TransferAbortedException">The source is not a later state of what has been imported.</exception>
    public async Task Run(ISqlSource source, ClusterJournal? journal, Action<string, long> progress)
    {
        var rows = 0L;
        var purged = new HashSet<byte[]>(KeyOrder.Instance);
        Start = LastOrdering = journal?.Layout.Importing ?? 0;
        if (journal is not null)
        {
            await foreach (var row in journal.Rows(JournalKeys.TombstoneArea)) purged.Add(row.Key);
            await foreach (var row in journal.Rows(JournalKeys.HeadArea))
            {
                var id = JournalKeys.IdOf(row.Key);
                var head = JournalHead.Decode(row.Value);
                _entities.Add(id.Span, id, (default, head.Highest, head.DeletedTo));
                progress("comparing", ++rows);
            }
            await foreach (var row in journal.Rows(JournalKeys.SnapshotArea))
            {
                var header = SnapshotHeader.Decode(row.Value);
                _snapshots.Add(row.Key, JournalKeys.IdOf(row.Key), (header.SequenceNr, Absent, header.Timestamp));
            }
        }
        foreach (var (id, summary) in source.Entities(Start).Where(part => part.Summary.Highest > 0))
            _entities.Add(id.Span, Admit(id), (summary, 0, 0));
        foreach (var (id, sequenceNr, time) in source.SnapshotKeys())
            _snapshots.Add(JournalKeys.Snapshot(id, (ulong)sequenceNr), Admit(id), (sequenceNr, time, Absent));
        Snapshots = PairedSnapshots().LongCount(pair => pair.Source.Timestamp != Absent);
        Sum(source);

        Key Admit(Key id)
        {
            progress("comparing", ++rows);
            return purged.Count == 0 || !purged.Contains(JournalKeys.Tombstone(id))
                ? id
                : throw new TransferAbortedException($"{SqlValues.Quote(id)} was purged. Delete its rows in the source too.");
        }
    }

    /// <summary>Returns each id with the numbers of its head, which are 0 if it has none.</summary>
    public IEnumerable<(Key Id, EntitySummary Source, long Highest, long DeletedTo)> Entities()
    {
        (Key Id, EntitySummary Source, long Highest, long DeletedTo) sum = default;
        foreach (var (id, part, _) in _entities.Read())
        {
            if (id != sum.Id && !sum.Id.IsNone)
            {
                yield return sum;
                sum = default;
            }
            sum = (id, sum.Source.Plus(part.Source), sum.Highest + part.Highest, sum.DeletedTo + part.DeletedTo);
        }
        if (!sum.Id.IsNone) yield return sum;
    }

    public void Dispose()
    {
        _entities.Dispose();
        _snapshots.Dispose();
    }

    /// <summary>The events of one id commit in order, so one that has committed late is above the id's head.</summary>
    private void Sum(ISqlSource source)
    {
        var late = new Dictionary<Key, long>();
        foreach (var (id, summary, highest, deletedTo) in Entities())
        {
            if (highest > summary.Highest || deletedTo > summary.DeletedTo)
                throw new TransferAbortedException(
                    $"The journal is ahead of the source for {SqlValues.Quote(id)}, so it is an older copy or another database. "
                    + "If the id was erased there, remove it with kv journal purge. To start again, drop the bucket.");
            if (summary.Events > summary.Last - summary.First + 1)
                throw new TransferAbortedException($"Two events of {SqlValues.Quote(id)} have the same sequence number.");
            Ids++;
            Events += summary.Events;
            LastOrdering = Math.Max(LastOrdering, summary.LastOrdering);
            if (summary.LastCopied > highest && late.Count <= MaxLateIds) late[id] = highest;
        }
        if (LastOrdering > ImportedEvent.MaxOrdering)
            throw new TransferAbortedException($"Ordering {LastOrdering} exceeds the limit of {ImportedEvent.MaxOrdering}.");
        if (late.Count > 0) Start = late.Count > MaxLateIds ? 0 : Math.Max(0, source.FirstOrderingAbove(late) - 1);
    }

    private IEnumerable<(SnapshotKey Source, long StoredTime)> PairedSnapshots()
    {
        var key = default(SnapshotKey);
        var storedTime = Absent;
        foreach (var (id, side, _) in _snapshots.Read())
        {
            if (id != key.Id || side.SequenceNr != key.SequenceNr)
            {
                if (!key.Id.IsNone) yield return (key, storedTime);
                key = new SnapshotKey(id, side.SequenceNr, Absent);
                storedTime = Absent;
            }
            key = key with { Timestamp = Math.Max(key.Timestamp, side.SourceTime) };
            storedTime = Math.Max(storedTime, side.StoredTime);
        }
        if (!key.Id.IsNone) yield return (key, storedTime);
    }
}
