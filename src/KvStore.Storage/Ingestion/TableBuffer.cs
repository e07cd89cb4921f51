using System.Buffers;
using System.Numerics;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Ingestion;

/// <summary>
/// A table that is being built in pooled memory. Growing a new array for each table would leave several times its size as
/// garbage. Not thread-safe.
/// </summary>
/// <param name="path">The table's name.</param>
/// <param name="expectedBytes">The usual size.</param>
internal sealed class TableBuffer(string path, int expectedBytes) : IWritableFile
{
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(expectedBytes);
    private int _length;

    public string Path => path;

    public long Position => _length;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > _bytes.Length - _length) Array.Resize(ref _bytes, GrownSize(_length + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    public byte[] ToArray()
    {
        byte[] copy = GC.AllocateUninitializedArray<byte>(_length);
        _bytes.AsSpan(0, _length).CopyTo(copy);
        return copy;
    }

    public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

    public void Sync() => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Allocate(long length) => throw new NotSupportedException();

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }

    /// <summary>The pool takes back only these sizes.</summary>
    private static int GrownSize(int bytes) => (int)BitOperations.RoundUpToPowerOf2((uint)bytes);
}
