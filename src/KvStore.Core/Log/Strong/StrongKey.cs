using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Changes;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>
/// One strong key during a batch: its stored record, and its value after the calls so far. Owned by a <see cref="StrongKeySet"/>.
/// <para>Invariant: the record, the pages, the due entry and the bucket's totals change in one batch.</para>
/// </summary>
internal sealed class StrongKey
{
    private readonly BucketRows _bucket;
    private readonly RowPages _pages;
    private readonly byte[] _row;
    private readonly long _storedDueAt;
    private readonly ReadOnlyMemory<byte> _record;
    private readonly bool _hasStringRow;
    private StrongValue _stored;
    private RecentReplies? _replies;
    private bool _arePagesTaken;

    public StrongKey(Key name, BucketRows bucket, BatchContext batch, RowPages pages)
    {
        Name = name;
        _bucket = bucket;
        _pages = pages;
        _row = bucket.Record(name);
        HasRecord = batch.Rows.TryGet(_row, out var bytes);
        batch.BytesRead += bytes.Length;
        _record = bytes;
        if (!HasRecord) _replies = new RecentReplies();
        else if (StrongRecord.StringIn(bytes) is { } text)
        {
            _stored = text;
            _storedDueAt = text.EndsAt;
        }
        else
        {
            var record = StrongRecord.Decode(bytes, cells => cells.On(_pages, new BucketKey(_bucket.Bucket.Name, Name)));
            _stored = record.Value;
            _storedDueAt = record.DueAt;
            _replies = record.Replies;
        }
        _hasStringRow = _stored.OmittedBytes > 0;
        Value = _stored;
    }

    public Key Name { get; }

    /// <summary>It omits a large string until <see cref="ReadString"/> is called.</summary>
    public StrongValue Value { get; private set; }

    /// <summary>Those of a string are decoded on first use, because a read does not need them.</summary>
    public RecentReplies Replies
    {
        get => _replies ??= StrongRecord.Decode(_record).Replies;
        private set => _replies = value;
    }

    /// <summary>Whether the key has a record, which may be a tombstone, after the calls so far.</summary>
    public bool HasRecord { get; private set; }

    public bool IsChanged { get; private set; }

    /// <summary>The stored cells of a large object, or null.</summary>
    public CellMap? LargeCells => _stored.Members?.Cells is { IsLarge: true } cells ? cells : null;

    /// <summary>The key whose stored pages it has taken over by a rename, or null.</summary>
    public Key? PagesTakenFrom =>
        Value.Members is { } members && members.TakesPagesTo(LargeCells) ? members.Origin!.Pages!.Key : default(Key?);

    public void ReadString(BatchContext batch)
    {
        if (Value.OmittedBytes == 0) return;
        batch.BytesRead += Value.OmittedBytes;
        Value = _stored = _stored.WithString(batch.Rows, _bucket, Name);
    }

    /// <summary>Returns the number of bytes that a new value of this key adds to the batch.</summary>
    public long BytesToWrite(in StrongValue value) =>
        Name.Length + (value.Members is { } members ? members.BytesToWriteOn(LargeCells ?? CellMap.None) : value.Bytes.Length);

    /// <summary>Estimates the size of all rows that a new value rewrites, with its whole pages. It may read pages.</summary>
    public long BytesToLog(in StrongValue value, LogOptions options)
    {
        var bytes = (3L * _row.Length) + _record.Length - (_hasStringRow ? 0 : _stored.Bytes.Length) + value.Bytes.Length;
        if (value.Members is null && LargeCells is null) return bytes;
        var cells = ToStoredForm(value.Members, options, out var pages);
        foreach (var (name, _, page) in pages.Pages) bytes += _row.Length - Name.Length + name.Length + (page?.Length ?? 0);
        bytes += 2L * _row.Length * pages.DeletedRanges.Count;
        return bytes + (cells.IsLarge ? 0 : cells.Bytes);
    }

    /// <summary>
    /// Returns the value in a form that this key can store. The members of a copied large object are read now, because its pages
    /// may be gone when the batch is written.
    /// </summary>
    public StrongValue Detached(in StrongValue value) =>
        value.Members is { Cells.IsLarge: true } members && !HasOwnPages(members) && !members.TakesPagesTo(LargeCells)
            ? value with { Members = Members.OfSorted(members.Type, members.From(0)) }
            : value;

    /// <summary>Records that its stored pages belong to another key from this batch on.</summary>
    public void OnPagesTaken() => _arePagesTaken = true;

    public void Set(in StrongValue value, RecentReplies? replies = null)
    {
        Value = value;
        Replies = replies ?? Replies;
        HasRecord = true;
        IsChanged = true;
    }

    /// <summary>Replaces the value with a tombstone.</summary>
    public void Expire(BatchContext batch)
    {
        var floor = Math.Max((ulong)batch.RewindFloor, batch.Keys.RestoreFloorOf(_bucket.Bucket.Name));
        Set(new StrongValue(Math.Max(Value.Version, floor) + 1, Exists: false));
    }

    /// <summary>Removes the tombstone.</summary>
    public void Forget()
    {
        Value = default;
        Replies = new RecentReplies();
        HasRecord = false;
        IsChanged = true;
    }

    /// <summary>Writes the changes, and returns the change of the bucket's totals.</summary>
    public KeyTotals Flush(BatchContext batch)
    {
        var rows = batch.Rows;
        var value = Value;
        if (_bucket.Bucket.Feed is not null) ListChange(batch);
        if (value.Members is not null || LargeCells is not null) value = value with { Members = WritePages(batch) };
        // A tombstone stays for the whole window, even if its change is recorded with another key of the command.
        if (!value.Exists) Replies.ChangedAt = Math.Max(Replies.ChangedAt, batch.Time.RecordTime);
        Replies.Trim(rows);
        var record = new StrongRecord(WriteString(batch, value), Replies);
        if (HasRecord) rows.Put(_row, record.Encode());
        else rows.Delete(_row);

        var before = TotalsOf(_stored);
        var after = TotalsOf(value);
        var dueAt = HasRecord ? record.DueAt : 0;
        if (_storedDueAt != 0 && _storedDueAt != dueAt) rows.Delete(_bucket.Due(_storedDueAt, Name));
        if (dueAt != 0 && (dueAt != _storedDueAt || before != after))
        {
            rows.Put(_bucket.Due(dueAt, Name), StrongTotals.Encode(after));
            batch.SweepBy(dueAt);
        }
        return after.Plus(before.Negated());
    }

    /// <summary>Call it before the pages are rewritten.</summary>
    private void ListChange(BatchContext batch)
    {
        if (!HasRecord || Value == _stored || StagingKeys.Contains(Name.Span)) return;

        // A consumer has no members to change if it was told that the key is absent, or has not been told of it yet.
        var wasVisible = !_stored.IsExpiredAt(batch.Time.ExpiryTime) && !RestoredPart.IsUnfinished(_stored.RestoreMark);
        var members = wasVisible && LargeCells is { } stored && Value.Members is { } changed && HasOwnPages(changed)
            ? ChangeEntry.MembersBetween(stored, changed.Cells, changed.Type)
            : null;
        batch.List(_bucket.Bucket.Name, new ChangeEntry(Name, Value.Version, members));
    }

    /// <summary>Gives a large string its own row, unless it is there already. Returns the value for the record.</summary>
    private StrongValue WriteString(BatchContext batch, in StrongValue value)
    {
        if (value.OmittedBytes > 0) return value;
        var isLarge = value.Exists && value.Bytes.Length >= batch.Options.LargeStringBytes
            && Version7.PatchesRecords(batch.Ring.Level);
        if (!isLarge)
        {
            if (_hasStringRow) batch.Rows.Delete(_bucket.LargeString(Name));
            return value;
        }

        // This compares the location of the bytes, so it holds only if no command has replaced them.
        var isKept = _hasStringRow && value.Bytes.Equals(_stored.Bytes);
        if (!isKept) batch.Rows.Put(_bucket.LargeString(Name), value.Bytes);
        return value with { Bytes = default, OmittedBytes = value.Bytes.Length };
    }

    private bool HasOwnPages(Members members) => members.Origin is { } origin && origin == LargeCells;

    private CellMap ToStoredForm(Members? members, LogOptions options, out PageBatch pages)
    {
        var cells = members?.Cells ?? CellMap.None;
        if (members?.TakesPagesTo(LargeCells) == true) cells = cells.RenamedBy(CellWrite.None);
        pages = new PageBatch(_pages, new BucketKey(_bucket.Bucket.Name, Name));
        return pages.ToStoredForm(LargeCells ?? CellMap.None, cells, options.SmallObjectBytes, _arePagesTaken);
    }

    private Members? WritePages(BatchContext batch)
    {
        var cells = ToStoredForm(Value.Members, batch.Options, out var pages);
        _pages.ThrowIfFailed();
        foreach (var (name, first, end) in pages.DeletedRanges)
            batch.Rows.Delete(new RowRange(_bucket.Page(name, first), _bucket.Page(name, end)));
        foreach (var (name, page, bytes) in pages.Pages)
        {
            if (bytes is null) batch.Rows.Delete(_bucket.Page(name, page));
            else batch.Rows.Put(_bucket.Page(name, page), bytes);
        }
        return Value.Members is null ? null : Members.Of(Value.Type, cells);
    }

    private KeyTotals TotalsOf(in StrongValue value) => value.Exists && !StagingKeys.Contains(Name.Span)
        ? new KeyTotals(1, Name.Length + value.Size, value.EndsAt == 0 ? 0 : 1, Names: 0)
        : default;
}
