namespace KvStore.Core.Rows;

/// <summary>
/// The stored rows with a few changes that may not be on disk yet. Most batches read only one or two rows, so searching the
/// changes costs less than indexing them in a <see cref="RowDraft"/>. Not thread-safe.
/// </summary>
internal sealed class AppliedRows : IRowReader
{
    private const int MaxSearched = 32;

    private readonly IRowReader _stored;
    private readonly IReadOnlyList<RowWrite>[] _changes;
    private RowDraft? _indexed;

    private AppliedRows(IRowReader stored, IReadOnlyList<RowWrite>[] changes)
    {
        _stored = stored;
        _changes = changes;
    }

    private RowDraft Indexed => _indexed ??= RowDraft.Of(_stored, _changes);

    /// <summary>Returns the rows after some lists of changes, the oldest first.</summary>
    public static IRowReader Of(IRowReader stored, IReadOnlyList<RowWrite>[] changes)
    {
        var count = 0;
        foreach (var writes in changes) count += writes.Count;
        if (count > MaxSearched) return RowDraft.Of(stored, changes);
        return count == 0 ? stored : new AppliedRows(stored, changes);
    }

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        for (var list = _changes.Length - 1; list >= 0; list--)
        {
            for (var i = _changes[list].Count - 1; i >= 0; i--)
            {
                var write = _changes[list][i];
                if (write.Kind == RowWriteKind.DeleteRange) return Indexed.TryGet(key, out value);
                if (!key.AsSpan().SequenceEqual(write.Key)) continue;
                value = write.Value;
                return write.Kind == RowWriteKind.Put;
            }
        }
        return _stored.TryGet(key, out value);
    }

    public IEnumerable<Row> Scan(RowRange range, bool descending = false) => Indexed.Scan(range, descending);
}
