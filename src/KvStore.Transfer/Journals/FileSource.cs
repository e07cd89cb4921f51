using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Journals;

/// <summary>Reads a journal from a folder with a file for each table, whose rows may be in any order.</summary>
internal sealed class FileSource : ISqlSource
{
    private const int MaxListedTags = 5;

    private readonly DataVolume _volume = new();
    private readonly Dictionary<SqlTable, SqlFile> _files = [];
    private readonly SqlMapping _mapping;

    /// <summary>By ordering, with each event before its tags. A tag's name is in the bytes.</summary>
    private readonly SortedRecords<(long Ordering, long SequenceNr, Kind Kind)> _rows = new();

    private readonly SortedRecords<(long SequenceNr, long Timestamp)> _snapshots = new(BoundedText.MaxRow);

    private readonly SimilarNames _ids = new(), _tags = new();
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

    /// <summary>The syntax of all files; null to detect it.</summary>
    public CellSyntax? Cells { get; init; }

    /// <summary>Whether the user knows that the database has kept <see cref="SimilarNames"/> apart.</summary>
    public bool AllowsSimilarNames { get; init; }

    /// <summary>What the user must know about the way in which the files were read.</summary>
    public List<string> Notes { get; } = [];

    public DataVolume Measure() => _volume;

    /// <summary>Checks and sorts all rows. It must be called once, before anything is read.</summary>
    public void Load(bool isBase64, Action<string, long> progress)
    {
        var detected = Cells ?? DetectSyntax(progress);
        Read(Schema.Journal, AddEvent);
        Read(Schema.Tags, AddTag);
        Read(Schema.Metadata, AddDeletion);
        Read(Schema.Snapshots, AddSnapshot);
        CheckSimilarNames();
        var count = 0L;
        foreach (var _ in Events(after: 0)) progress("checking events", ++count);

        void Read(FoundTable? table, Action<SqlCells> onRow)
        {
            if (table is null) return;
            var file = _files[table.Table];
            var step = $"reading {table.Name}";
            var rows = 0L;
            var places = table.Columns.ToDictionary(column => column.Key, column => file.Header.IndexOf(column.Value));
            file.Read(Cells ?? (file.HasUnknownSyntax ? detected : CellSyntax.Quoted), cells =>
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
        _ids.Dispose();
        _tags.Dispose();
    }

    private CellSyntax DetectSyntax(Action<string, long> progress)
    {
        var detector = new CellSyntaxDetector();
        var lines = 0L;
        foreach (var file in _files.Values.Where(file => file.HasUnknownSyntax))
        {
            file.ReadLines(line =>
            {
                detector.Add(line);
                progress("detecting the format", ++lines);
            });
        }
        var syntax = detector.Decide();
        if (syntax == CellSyntax.Escaped)
            Notes.Add(@"Backslashes are read as escapes, so \\ is one backslash. --cells plain keeps them.");
        return syntax;
    }

    private void AddEvent(SqlCells row)
    {
        var ordering = row.Number(SqlTable.Ordering);
        var id = row.Name(SqlTable.Id);
        var sequenceNr = row.Number(SqlTable.Sequence);
        _lastOrdering = Math.Max(_lastOrdering, ordering);
        _ids.AddEvent(id, sequenceNr);
        if (row.Flag(SqlTable.Deleted))
        {
            Add(ordering, id, sequenceNr, Kind.Deleted);
            return;
        }
        var stored = SqlValues.Event(
            ordering, id, sequenceNr, row.Ticks(SqlTable.Created), row.Value(SqlTable.Identifier, SqlTable.Message),
            row.Text(SqlTable.Writer), SqlValues.Tags(row.Text(SqlTable.TagList), _mapping.TagSeparator)).Event;
        foreach (var tag in stored.Tags) _tags.Add(tag);
        _volume.Add(stored.Payload.Span);
        Add(ordering, id, sequenceNr, Kind.Event, stored.Encode(0));
    }

    private void AddTag(SqlCells row)
    {
        var ordering = row.Number(SqlTable.OrderingId);
        var id = row.Name(SqlTable.Id);
        var tag = row.Name(SqlTable.Tag);
        _lastTagged = Math.Max(_lastTagged, ordering);
        _tags.Add(tag);
        Add(ordering, id, sequenceNr: 0, Kind.Tag, tag.Memory);
    }

    private void AddDeletion(SqlCells row)
    {
        var id = row.Name(SqlTable.Id);
        _ids.Add(id);
        Add(ordering: 0, id, row.Number(SqlTable.Sequence), Kind.Deleted);
    }

    private void AddSnapshot(SqlCells row)
    {
        var (id, number, time) =
            SqlValues.Snapshot(row.Name(SqlTable.Id), row.Number(SqlTable.Sequence), row.Ticks(SqlTable.Created));
        var value = row.Value(SqlTable.Serializer, SqlTable.State).Encode();
        _ids.Add(id);
        _volume.Add(value.Span);
        _snapshots.Add(JournalKeys.Snapshot(id, (ulong)number), id, (number, time), value.Span);
    }

    /// <summary>Similar tags get only a warning, because the files cannot show whether the database kept them apart.</summary>
    private void CheckSimilarNames()
    {
        if (AllowsSimilarNames) return;
        foreach (var (one, other) in _ids.Find())
        {
            throw new TransferAbortedException(
                $"The ids {SqlValues.Quote(one)} and {SqlValues.Quote(other)} are one entity in a database whose collation "
                + "ignores case, accents or trailing spaces, as in MySQL and SQL Server. Here they would be two, each with part "
                + "of the events. Use one spelling in the files and the application. If they are two entities, "
                + "add --allow-similar-names.");
        }
        foreach (var (one, other) in _tags.Find().Take(MaxListedTags))
        {
            Notes.Add(
                $"warning: {SqlValues.Quote(one)} and {SqlValues.Quote(other)} are two tags here. If the database's collation "
                + "treats them as one, a query will miss events. Then use one spelling in the files and the application.");
        }
    }

    private IEnumerable<(SnapshotKey Key, ReadOnlyMemory<byte> Value)> AllSnapshots() =>
        _snapshots.Read().Select(row => (new SnapshotKey(row.Name, row.Value.SequenceNr, row.Value.Timestamp), row.Bytes));

    private void Add(long ordering, Key id, long sequenceNr, Kind kind, ReadOnlyMemory<byte> bytes = default) =>
        _rows.Add([.. RowKeys.BigEndian((ulong)ordering), (byte)kind], id, (ordering, sequenceNr, kind), bytes.Span);
}
