namespace KvStore.Cli.Exports;

/// <summary>Sorts records by their keys' bytes. All runs but the last are kept in temporary files. Not thread-safe.</summary>
/// <param name="runBytes">The size of a run, which is sorted in memory. It must exceed that of any record.</param>
internal sealed class RecordSorter(int runBytes) : IDisposable
{
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(runBytes);
    private readonly List<(int Start, int KeyLength, int ValueLength)> _records = [];
    private readonly List<RecordFile> _runs = [];
    private int _used;
    private bool _isSorted;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_used + key.Length + value.Length > _buffer.Length) EndRun();
        _records.Add((_used, key.Length, value.Length));
        key.CopyTo(_buffer.AsSpan(_used));
        value.CopyTo(_buffer.AsSpan(_used + key.Length));
        _used += key.Length + value.Length;
        _isSorted = false;
    }

    /// <summary>Returns the values, after the last record was added. Only one enumeration may run at a time.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Sorted() => Records().Select(record => record.Value);

    /// <summary>Like <see cref="Sorted"/>, with the keys.</summary>
    public IEnumerable<SortRecord> Records()
    {
        var heads = new PriorityQueue<IEnumerator<SortRecord>, SortRecord>();
        foreach (var run in _runs.Select(file => file.Read()).Append(LastRun())) Advance(run.GetEnumerator(), heads);
        while (heads.TryDequeue(out var run, out var first))
        {
            yield return first;
            Advance(run, heads);
        }
    }

    public void Dispose() => _runs.ForEach(run => run.Dispose());

    private static void Advance(IEnumerator<SortRecord> run, PriorityQueue<IEnumerator<SortRecord>, SortRecord> heads)
    {
        var hasMore = run.MoveNext();
        if (hasMore) heads.Enqueue(run, run.Current);
    }

    private IEnumerable<SortRecord> LastRun()
    {
        // Sorting again could put equal keys into another order than in the previous enumeration.
        if (!_isSorted) _records.Sort((a, b) => KeyAt(a.Start, a.KeyLength).SequenceCompareTo(KeyAt(b.Start, b.KeyLength)));
        _isSorted = true;
        foreach (var (start, keyLength, valueLength) in _records)
            yield return new SortRecord(_buffer.AsMemory(start, keyLength), _buffer.AsMemory(start + keyLength, valueLength));
    }

    private ReadOnlySpan<byte> KeyAt(int start, int length) => _buffer.AsSpan(start, length);

    private void EndRun()
    {
        var run = new RecordFile();
        _runs.Add(run);
        foreach (var (key, value) in LastRun()) run.Add(key.Span, value.Span);
        _records.Clear();
        _used = 0;
    }
}
