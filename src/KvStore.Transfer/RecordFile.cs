using System.Runtime.InteropServices;
using KvStore.Data;

namespace KvStore.Transfer;

/// <summary>A temporary file of records, which are first all added and then read in the same order. Not thread-safe.</summary>
internal sealed class RecordFile : IDisposable
{
    private readonly FileStream _file = TemporaryFile.OpenStream();
    private long _count;

    /// <summary>The size of the keys and values.</summary>
    public long Bytes { get; private set; }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ReadOnlySpan<int> lengths = [key.Length, value.Length];
        _file.Write(MemoryMarshal.AsBytes(lengths));
        _file.Write(key);
        _file.Write(value);
        _count++;
        Bytes += key.Length + value.Length;
    }

    /// <summary>Only one enumeration may run at a time.</summary>
    public IEnumerable<SortRecord> Read()
    {
        _file.Position = 0;
        for (var left = _count; left > 0; left--) yield return ReadNext();
    }

    public void Dispose() => _file.Dispose();

    private SortRecord ReadNext()
    {
        Span<int> lengths = [0, 0];
        _file.ReadExactly(MemoryMarshal.AsBytes(lengths));
        var bytes = new byte[lengths[0] + lengths[1]];
        _file.ReadExactly(bytes);
        return new SortRecord(bytes.AsMemory(0, lengths[0]), bytes.AsMemory(lengths[0]));
    }
}
