using System.Runtime.InteropServices;
using KvStore.Data;

namespace KvStore.Cli.Exports;

/// <summary>Sorts small records by their keys' bytes, in runs that it keeps in temporary files. Not thread-safe.</summary>
/// <param name="runBytes">The size of a run, which is sorted in memory. It must exceed that of any record.</param>
internal sealed class RecordSorter(int runBytes) : IDisposable
{
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(runBytes);
    private readonly List<(int Start, int KeyLength, int Length)> _records = [];
    private readonly List<FileStream> _runs = [];
    private int _used;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_used + key.Length + value.Length > _buffer.Length) EndRun();
        _records.Add((_used, key.Length, key.Length + value.Length));
        key.CopyTo(_buffer.AsSpan(_used));
        value.CopyTo(_buffer.AsSpan(_used + key.Length));
        _used += key.Length + value.Length;
    }

    /// <summary>Returns the values, after the last record was added. Only one enumeration may run at a time.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Sorted()
    {
        if (_records.Count > 0) EndRun();
        _runs.ForEach(run => run.Position = 0);
        var heads = new PriorityQueue<Head, Head>();
        foreach (var run in _runs) Advance(run, heads);
        while (heads.TryDequeue(out var head, out _))
        {
            yield return head.Bytes.AsMemory(head.KeyLength);
            Advance(head.Run, heads);
        }
    }

    public void Dispose() => _runs.ForEach(run => run.Dispose());

    private static void Advance(FileStream run, PriorityQueue<Head, Head> heads)
    {
        Span<int> lengths = [0, 0];
        if (run.ReadAtLeast(MemoryMarshal.AsBytes(lengths), 2 * sizeof(int), throwOnEndOfStream: false) == 0) return;
        var head = new Head(run, lengths[0], new byte[lengths[1]]);
        run.ReadExactly(head.Bytes);
        heads.Enqueue(head, head);
    }

    private void EndRun()
    {
        _records.Sort((a, b) => _buffer.AsSpan(a.Start, a.KeyLength).SequenceCompareTo(_buffer.AsSpan(b.Start, b.KeyLength)));
        var run = TemporaryFile.OpenStream();
        _runs.Add(run);
        foreach (var (start, keyLength, length) in _records)
        {
            ReadOnlySpan<int> lengths = [keyLength, length];
            run.Write(MemoryMarshal.AsBytes(lengths));
            run.Write(_buffer, start, length);
        }
        _records.Clear();
        _used = 0;
    }

    private sealed record Head(FileStream Run, int KeyLength, byte[] Bytes) : IComparable<Head>
    {
        public int CompareTo(Head? other) =>
            Bytes.AsSpan(0, KeyLength).SequenceCompareTo(other!.Bytes.AsSpan(0, other.KeyLength));
    }
}
