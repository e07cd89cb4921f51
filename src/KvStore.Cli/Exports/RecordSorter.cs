namespace KvStore.Cli.Exports;

/// <summary>
/// Sorts records by their keys' bytes. Equal keys stay in the order in which they were added. All runs but the last are kept in
/// temporary files. Not thread-safe.
/// </summary>
/// <param name="runBytes">The size of a run, which is sorted in memory. It must exceed that of any record.</param>
internal sealed class RecordSorter(int runBytes) : IDisposable
{
    private readonly SortRun _last = new(runBytes);
    private readonly List<RecordFile> _runs = [];

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!_last.HasRoomFor(key.Length + value.Length)) EndRun();
        _last.Add(key, value);
    }

    /// <summary>Returns the values, after the last record was added. Only one enumeration may run at a time.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Sorted() => Records().Select(record => record.Value);

    /// <summary>Like <see cref="Sorted"/>, with the keys. A record is valid until the sorter is changed.</summary>
    public IEnumerable<SortRecord> Records() => _runs.Count == 0 ? _last.Sorted() : Merged();

    /// <summary>Removes all records, and keeps the memory for the next ones.</summary>
    public void Clear()
    {
        _runs.ForEach(run => run.Dispose());
        _runs.Clear();
        _last.Clear();
    }

    public void Dispose() => Clear();

    private IEnumerable<SortRecord> Merged()
    {
        var runs = _runs.Select(file => file.Read()).Append(_last.Sorted()).Select(run => run.GetEnumerator()).ToList();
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
        foreach (var (key, value) in _last.Sorted()) run.Add(key.Span, value.Span);
        _last.Clear();
    }
}
