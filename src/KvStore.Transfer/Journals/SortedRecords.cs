using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Transfer.Journals;

/// <summary>Sorts names, each with a plain value and bytes, in temporary files. Not thread-safe.</summary>
/// <param name="runBytes">The memory for sorting, which must exceed the size of any record.</param>
internal sealed class SortedRecords<T>(int runBytes = 16 << 20) : IDisposable
    where T : unmanaged
{
    private readonly RecordSorter _sorter = new(runBytes);

    public void Add(ReadOnlySpan<byte> sortKey, Key name, T value, ReadOnlySpan<byte> bytes = default)
    {
        var fields = new FieldBuffer(name.Length + bytes.Length + 96);
        fields.Bytes(name.Span);
        fields.Bytes(MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value)));
        fields.Bytes(bytes);
        _sorter.Add(sortKey, fields.Written.Span);
    }

    /// <inheritdoc cref="RecordSorter.Sorted"/>
    public IEnumerable<(Key Name, T Value, ReadOnlyMemory<byte> Bytes)> Read() => _sorter.Sorted().Select(Decode);

    public void Dispose() => _sorter.Dispose();

    private static (Key, T, ReadOnlyMemory<byte>) Decode(ReadOnlyMemory<byte> record)
    {
        var reader = new FieldReader(record);
        return (JournalKeys.ReadName(ref reader), MemoryMarshal.Read<T>(reader.Bytes().Span), reader.Bytes());
    }
}
