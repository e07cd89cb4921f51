namespace KvStore.Transfer;

/// <summary>
/// Sorts records by their keys' bytes. Equal keys stay in the order in which they were added. All runs but the last are kept in
/// temporary files. Not thread-safe.
/// </summary>
/// <param name="runBytes">The size of a run, which is sorted in memory. It must exceed that of any record.</param>
internal sealed class RecordSorter(int runBytes) : IDisposable
{
    private readonly List<RecordFile> _runs = [];

    // The last run: the bytes of its records, and where each is.
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(runBytes);
    private readonly List<Place> _places = [];
    private int _used;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.Length + value.Length > _buffer.Length - _used) EndRun();
        _places.Add(new Place(_used, key.Length, value.Length));
        key.CopyTo(_buffer.AsSpan(_used));
        value.CopyTo(_buffer.AsSpan(_used + key.Length));
        _used += key.Length + value.Length;
    }

    /// <summary>Returns the values, after the last record was added. Only one enumeration may run at a time.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Sorted() => Records().Select(record => record.Value);

    /// <summary>Like <see cref="Sorted"/>, with the keys. A record is valid until the sorter is changed.</summary>
    public IEnumerable<SortRecord> Records() => _runs.Count == 0 ? LastRun() : Merged();

    /// <summary>Removes all records, and keeps the memory for the next ones.</summary>
    public void Clear()
    {
        _runs.ForEach(run => run.Dispose());
        _runs.Clear();
        ClearLastRun();
    }

    public void Dispose() => Clear();

    private IEnumerable<SortRecord> Merged()
    {
        var runs = _runs.Select(file => file.Read()).Append(LastRun()).Select(run => run.GetEnumerator()).ToList();
        var heads = new PriorityQueue<int, (SortRecord Record, int Run)>();
        for (var run = 0; run < runs.Count; run++) Advance(run);
        while (heads.TryDequeue(out var run, out var first))
        {
            yield return first.Record;
            Advance(run);
        }

        void Advance(int run)
        {
            var hasMore = runs[run].MoveNext();
            if (hasMore) heads.Enqueue(run, (runs[run].Current, run));
        }
    }

    private void EndRun()
    {
        var run = new RecordFile();
        _runs.Add(run);
        foreach (var (key, value) in LastRun()) run.Add(key.Span, value.Span);
        ClearLastRun();
    }

    private void ClearLastRun()
    {
        _places.Clear();
        _used = 0;
    }

    private IEnumerable<SortRecord> LastRun()
    {
        _places.Sort(Compare);
        foreach (var (start, keyLength, valueLength) in _places)
            yield return new SortRecord(_buffer.AsMemory(start, keyLength), _buffer.AsMemory(start + keyLength, valueLength));
    }

    /// <summary>The sort is not stable, so equal keys are ordered by their places.</summary>
    private int Compare(Place a, Place b)
    {
        var order = _buffer.AsSpan(a.Start, a.KeyLength).SequenceCompareTo(_buffer.AsSpan(b.Start, b.KeyLength));
        return order != 0 ? order : a.Start.CompareTo(b.Start);
    }

    private readonly record struct Place(int Start, int KeyLength, int ValueLength);
}
