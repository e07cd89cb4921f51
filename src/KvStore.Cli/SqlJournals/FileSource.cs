using KvStore.Cli.Exports;
using KvStore.Cli.Rows;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;

namespace KvStore.Cli.SqlJournals;

/// <summary>Reads a journal from a folder with a file for each table, whose rows may be in any order.</summary>
internal sealed class FileSource : ISqlSource
{
    private readonly Dictionary<SqlTable, SqlFile> _files = [];
    private readonly SqlMapping _mapping;

    /// <summary>By ordering, with each event before its tags. A tag's name is in the bytes.</summary>
    private readonly SortedRecords<(long Ordering, long SequenceNr, Kind Kind)> _rows = new();

    private readonly SortedRecords<(long SequenceNr, long Timestamp)> _snapshots = new(BoundedText.MaxRow);

    private long _lastOrdering, _lastTagged;

    public FileSource(string folder, SqlMapping mapping, string? encoding)
    {
        _mapping = mapping;
        var paths = Directory.GetFiles(folder)
            .Where(path => Path.GetExtension(path).ToLowerInvariant() is ".csv" or ".tsv" or ".txt")
            .ToLookup(path => Path.GetFileNameWithoutExtension(path));
        Schema = mapping.Find([.. paths.Select(named => named.Key).Where(name => !name.StartsWith('.'))], (table, name) =>
        {
            if (paths[name].ToList() is not [var path])
                throw new TransferAbortedException($"{folder} has several files for table '{name}'. Keep one.");
            if (table != SqlTable.Journal && new FileInfo(path).Length == 0)
                throw new TransferAbortedException(
                    $"{path} is empty. If the table has no rows, add --map {table.Name}= to say so.");
            return (_files[table] = new SqlFile(path, encoding, header => mapping.Recognized(table, header))).Header;
        });
    }

    private enum Kind : byte
    {
        Event,
        Deleted,
        Tag,
    }

    public SqlSchema Schema { get; }

    /// <summary>Checks and sorts all rows. It must be called once, before anything is read.</summary>
    public void Load(bool isBase64, Action<string, long> progress)
    {
        Read(Schema.Journal, row =>
        {
            var (ordering, id, sequenceNr) =
                (row.Number(SqlTable.Ordering), row.Name(SqlTable.Id), row.Number(SqlTable.Sequence));
            _lastOrdering = Math.Max(_lastOrdering, ordering);
            if (row.Flag(SqlTable.Deleted)) Add(ordering, id, sequenceNr, Kind.Deleted);
            else Add(ordering, id, sequenceNr, Kind.Event, SqlValues.Event(
                ordering, id, sequenceNr, row.Ticks(SqlTable.Created), row.Value(SqlTable.Identifier, SqlTable.Message),
                row.Text(SqlTable.Writer), SqlValues.Tags(row.Text(SqlTable.TagList), _mapping.TagSeparator)).Event.Encode(0));
        });
        Read(Schema.Tags, row =>
        {
            var ordering = row.Number(SqlTable.OrderingId);
            _lastTagged = Math.Max(_lastTagged, ordering);
            Add(ordering, row.Name(SqlTable.Id), sequenceNr: 0, Kind.Tag, row.Name(SqlTable.Tag).Memory);
        });
        Read(Schema.Metadata, row => Add(ordering: 0, row.Name(SqlTable.Id), row.Number(SqlTable.Sequence), Kind.Deleted));
        Read(Schema.Snapshots, row =>
        {
            var (id, number, time) =
                SqlValues.Snapshot(row.Name(SqlTable.Id), row.Number(SqlTable.Sequence), row.Ticks(SqlTable.Created));
            var value = row.Value(SqlTable.Serializer, SqlTable.State).Encode();
            _snapshots.Add(JournalKeys.Snapshot(id, (ulong)number), id, (number, time), value.Span);
        });
        var count = 0L;
        foreach (var _ in Events(after: 0)) progress("checking events", ++count);

        void Read(FoundTable? table, Action<SqlCells> onRow)
        {
            if (table is null) return;
            var (file, step, rows) = (_files[table.Table], $"reading {table.Name}", 0L);
            var places = table.Columns.ToDictionary(column => column.Key, column => file.Header.IndexOf(column.Value));
            file.Read(cells =>
            {
                onRow(new SqlCells(cells, places, isBase64));
                progress(step, ++rows);
            });
        }
    }

    public IEnumerable<(Key Id, EntitySummary Summary)> Entities(long position)
    {
        foreach (var (id, (ordering, number, kind), _) in _rows.Read())
        {
            if (kind == Kind.Deleted) yield return (id, new EntitySummary(number, ordering));
            else if (kind == Kind.Event)
                yield return (id, new EntitySummary(number, ordering, 1, number, number, ordering <= position ? number : 0));
        }
    }

    public long FirstOrderingAbove(Dictionary<Key, long> sequenceNrs) =>
        Events(after: 0).First(row => row.Event.SequenceNr > sequenceNrs.GetValueOrDefault(row.Id, long.MaxValue)).Ordering;

    public IEnumerable<ImportedEvent> Events(long after)
    {
        ImportedEvent? current = null;
        foreach (var (id, (ordering, sequenceNr, kind), bytes) in _rows.Read().Where(row => row.Value.Ordering > after))
        {
            if (current is not null && current.Ordering == ordering)
            {
                current = kind == Kind.Tag && id == current.Id
                    ? current.WithTag(Key.Create(bytes))
                    : throw new TransferAbortedException($"The files have two events with ordering {ordering}. Save them again.");
            }
            else if (kind == Kind.Event)
            {
                if (current is not null) yield return current;
                current = new ImportedEvent(id, ordering, JournalEvent.Decode(sequenceNr, bytes, out _));
            }
        }
        if (current is not null) yield return current;
    }

    public IEnumerable<SnapshotKey> SnapshotKeys() => AllSnapshots().Select(snapshot => snapshot.Key);

    public IEnumerable<(SnapshotKey Key, ReadOnlyMemory<byte> Value)> Snapshots(IEnumerable<SnapshotKey> keys)
    {
        using var wanted = keys.GetEnumerator();
        if (!wanted.MoveNext()) yield break;
        foreach (var snapshot in AllSnapshots().Where(one => one.Key == wanted.Current))
        {
            yield return snapshot;
            if (!wanted.MoveNext()) yield break;
        }
    }

    public string? WhyNotFinal() => _lastTagged <= _lastOrdering
        ? null
        : $"The tags reach ordering {_lastTagged}, and the events only {_lastOrdering}. Stop the application and save all again.";

    public void Dispose()
    {
        _rows.Dispose();
        _snapshots.Dispose();
    }

    private IEnumerable<(SnapshotKey Key, ReadOnlyMemory<byte> Value)> AllSnapshots() =>
        _snapshots.Read().Select(row => (new SnapshotKey(row.Name, row.Value.SequenceNr, row.Value.Timestamp), row.Bytes));

    private void Add(long ordering, Key id, long sequenceNr, Kind kind, ReadOnlyMemory<byte> bytes = default) =>
        _rows.Add([.. RowKeys.BigEndian((ulong)ordering), (byte)kind], id, (ordering, sequenceNr, kind), bytes.Span);
}
