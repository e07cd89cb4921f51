namespace KvStore.Core.Rows;

/// <summary>
/// Changes on top of other rows. Reads see the changes, and the rows below are never written. Only the last change of each row is
/// kept. Not thread-safe.
/// </summary>
internal sealed class RowDraft(IRowReader below) : IRowReader
{
    private readonly Dictionary<byte[], RowWrite> _rows = new(KeyOrder.Instance);
    private readonly List<RowRange> _deleted = [];

    /// <summary>The size of all changes so far, including those that were overwritten.</summary>
    public long Bytes { get; private set; }

    public bool IsEmpty => _rows.Count == 0 && _deleted.Count == 0;

    /// <summary>Returns the rows after some lists of changes.</summary>
    public static RowDraft Of(IRowReader rows, IReadOnlyList<RowWrite>[] changes)
    {
        var draft = new RowDraft(rows);
        foreach (var writes in changes)
        {
            for (var i = 0; i < writes.Count; i++) draft.Apply(writes[i]);
        }
        return draft;
    }

    /// <summary>Returns the changes in an order in which they can be applied.</summary>
    public RowWrite[] ToWrites()
    {
        var writes = new RowWrite[_deleted.Count + _rows.Count];
        for (var i = 0; i < _deleted.Count; i++) writes[i] = RowWrite.Delete(_deleted[i]);
        _rows.Values.CopyTo(writes, _deleted.Count);
        return writes;
    }

    public void Put(byte[] key, ReadOnlyMemory<byte> value) => Apply(RowWrite.Put(key, value));

    public void Delete(byte[] key) => Apply(RowWrite.Delete(key));

    public void Delete(RowRange range) => Apply(RowWrite.Delete(range));

    public void Apply(RowWrite write)
    {
        Bytes += write.Bytes;
        if (write.Kind != RowWriteKind.DeleteRange)
        {
            _rows[write.Key] = write;
            return;
        }
        var range = new RowRange(write.Key, write.Value.ToArray());
        if (range.IsEmpty) return;
        foreach (var key in _rows.Keys)
        {
            if (range.Contains(key)) _rows.Remove(key);
        }
        _deleted.Add(range);
    }

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        if (!_rows.TryGetValue(key, out var write)) return !IsInDeletedRange(key) && below.TryGet(key, out value);
        value = write.Value;
        return write.Kind == RowWriteKind.Put;
    }

    /// <summary>The draft must not change during the enumeration.</summary>
    public IEnumerable<Row> Scan(RowRange range, bool descending = false)
    {
        var own = _rows.Values.Where(write => write.Kind == RowWriteKind.Put && range.Contains(write.Key)).ToArray();
        var sign = descending ? -1 : 1;
        Array.Sort(own, (a, b) => sign * KeyOrder.Instance.Compare(a.Key, b.Key));
        var next = 0;
        var parts = Remaining(range);
        if (descending) parts.Reverse();
        foreach (var row in parts.SelectMany(part => below.Scan(part, descending)))
        {
            for (; next < own.Length && sign * KeyOrder.Instance.Compare(own[next].Key, row.Key) <= 0; next++)
                yield return new Row(own[next].Key, own[next].Value);
            if (!_rows.ContainsKey(row.Key)) yield return row;
        }
        for (; next < own.Length; next++) yield return new Row(own[next].Key, own[next].Value);
    }

    /// <summary>Returns the parts of a range outside the deleted ranges, so that a scan does not read deleted rows.</summary>
    private List<RowRange> Remaining(RowRange range)
    {
        List<RowRange> parts = range.IsEmpty ? [] : [range];
        foreach (var (begin, end) in _deleted)
        {
            parts = [.. parts
                .SelectMany(part => (RowRange[])[
                    part with { End = KeyOrder.Min(part.End, begin) }, part with { Begin = KeyOrder.Max(part.Begin, end) }])
                .Where(part => !part.IsEmpty)];
        }
        return parts;
    }

    private bool IsInDeletedRange(byte[] key)
    {
        foreach (var range in _deleted)
        {
            if (range.Contains(key)) return true;
        }
        return false;
    }
}
