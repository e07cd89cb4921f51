using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Writes a sorted stream into as many tables as needed. Tables end between user keys, never within one, and range tombstones are
/// split where a table ends. Disposing it without <see cref="Finish"/> deletes everything that it wrote.
/// </summary>
/// <param name="context">The store.</param>
/// <param name="catalog">Allocates file numbers.</param>
/// <param name="level">Selects the compression and the kind of index.</param>
/// <param name="ranges">The range tombstones, in the order of their first keys.</param>
/// <param name="targetBytes">The size at which a table ends.</param>
/// <param name="boundaries">No table crosses one of these.</param>
internal sealed class TableWriting(
    StoreContext context, TableCatalog catalog, int level, List<RangeTombstone> ranges, long targetBytes,
    KeyBoundaries? boundaries = null) : IDisposable
{
    private readonly List<TableInfo> _finished = [];
    private readonly List<FileNumber> _created = [];
    private IWritableFile? _file;
    private TableBuilder? _builder;
    private FileNumber _number;
    private byte[]? _cut;
    private byte[]? _nextBoundary = boundaries?.After([]);
    private byte[] _lastUserKey = [];
    private bool _done;

    /// <summary>Whether the tables are never added to the store. They are not synced, and are named as temporary files.</summary>
    internal bool IsTemporary { get; init; }

    internal void Add(ReadOnlySpan<byte> internalKey, ReadOnlySpan<byte> value)
    {
        while (_nextBoundary is not null && InternalKey.UserKey(internalKey).SequenceCompareTo(_nextBoundary) >= 0)
            CutAtBoundary(InternalKey.UserKey(internalKey).ToArray());
        if (_builder is not null && _builder.FileSize >= targetBytes)
        {
            ReadOnlySpan<byte> userKey = InternalKey.UserKey(internalKey);
            if (!userKey.SequenceEqual(_lastUserKey))
                FinishTable(userKey.ToArray());
        }

        TableBuilder builder = _builder ?? Begin();
        builder.Add(internalKey, value);
        if (builder.FileSize >= targetBytes)
            _lastUserKey = InternalKey.UserKey(internalKey).ToArray();
    }

    /// <summary>Finishes the last table, and makes all tables and their names durable.</summary>
    internal IReadOnlyList<TableInfo> Finish()
    {
        while (_nextBoundary is not null)
            CutAtBoundary(nextKey: null);
        if (_builder is null && ranges.Exists(InReach))
            Begin();
        if (_builder is not null)
            FinishTable(cut: null);
        if (_finished.Count > 0 && !IsTemporary)
            context.Files.SyncDirectory(context.Directory);
        _done = true;
        return _finished;
    }

    public void Dispose()
    {
        _builder?.Dispose();
        _file?.Dispose();
        if (_done)
            return;
        foreach (FileNumber number in _created)
            context.DeleteUnlisted(NameOf(number));
    }

    private string NameOf(FileNumber number) => IsTemporary ? FileNames.Temporary(number) : FileNames.Table(number);

    /// <summary>Ends the table at the next boundary, and finds the boundary after whatever comes next.</summary>
    private void CutAtBoundary(byte[]? nextKey)
    {
        byte[] boundary = _nextBoundary!;
        // A range tombstone before the boundary needs a table even if no entry is there.
        bool hasTombstone = NextCoveredKey() is { } first && ByteOrder.Instance.Compare(first, boundary) < 0;
        if (_builder is null && hasTombstone)
            Begin();
        if (_builder is not null)
            FinishTable(boundary);
        _cut = boundary;
        byte[]? next = new[] { nextKey, NextCoveredKey() }.OfType<byte[]>().Min(ByteOrder.Instance);
        _nextBoundary = next is null ? null : boundaries!.After(next);
    }

    /// <summary>Returns the first key that a range tombstone covers after the finished tables, or null.</summary>
    private byte[]? NextCoveredKey()
    {
        int index = ranges.FindIndex(InReach);
        return index < 0 ? null : BeginInTable(ranges[index]);
    }

    private byte[] BeginInTable(RangeTombstone range) =>
        _cut is not null && ByteOrder.Instance.Compare(range.Begin, _cut) < 0 ? _cut : range.Begin;

    private TableBuilder Begin()
    {
        _number = catalog.NewNumber();
        _file = context.Files.Create(context.PathOf(NameOf(_number)));
        _created.Add(_number);
        return _builder = new TableBuilder(_file, _number, context.TableOptions(level));
    }

    private bool InReach(RangeTombstone range) => _cut is null || ByteOrder.Instance.Compare(range.End, _cut) > 0;

    private void FinishTable(byte[]? cut)
    {
        var pieces = new List<RangeTombstone>();
        foreach (RangeTombstone range in ranges)
        {
            byte[] begin = BeginInTable(range);
            byte[] end = cut is not null && ByteOrder.Instance.Compare(range.End, cut) > 0 ? cut : range.End;
            if (ByteOrder.Instance.Compare(begin, end) < 0)
                pieces.Add(new RangeTombstone(begin, end, range.Sequence));
        }

        foreach (RangeTombstone piece in pieces)
            _builder!.AddRangeTombstone(piece.Begin, piece.End, piece.Sequence);
        TableInfo table = _builder!.Finish();
        table.KnownRanges = pieces;
        if (!IsTemporary)
            _file!.Sync();
        _builder.Dispose();
        _file!.Dispose();
        _builder = null;
        _file = null;
        _cut = cut;
        _finished.Add(table);
    }
}
