using System.Runtime.InteropServices;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Transfer.Keys;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Keeps the entries of objects that have several in a temporary file, so that they need not be sorted. One thread adds all
/// entries. After that, any thread may read.
/// </summary>
internal sealed class ObjectParts : IDisposable
{
    private readonly FileStream _file = TemporaryFile.OpenStream();
    private readonly SafeFileHandle _handle;
    private long _end;

    /// <summary>Asking a stream for its handle is not thread-safe.</summary>
    public ObjectParts() => _handle = _file.SafeFileHandle;

    /// <summary>The offset of the last object that was begun.</summary>
    public long LastObject { get; private set; }

    public void Add(ImportEntry entry)
    {
        if (entry.IsFirst) LastObject = _end;
        var bytes = ImportEntryCodec.Encode(entry);
        ReadOnlySpan<long> header = [bytes.Length, entry.MembersBefore, entry.IsLast ? 1 : 0];
        Append(MemoryMarshal.AsBytes(header));
        Append(bytes.Span);
    }

    public IEnumerable<ImportEntry> Read(BucketName bucket, long offset)
    {
        var header = new long[3];
        ImportEntry entry;
        do
        {
            offset = Fill(MemoryMarshal.AsBytes(header.AsSpan()), offset);
            var bytes = new byte[header[0]];
            offset = Fill(bytes, offset);
            entry = ImportEntryCodec.Decode(bucket, bytes) with { MembersBefore = header[1], IsLast = header[2] == 1 };
            yield return entry;
        }
        while (!entry.IsLast);
    }

    public void Dispose() => _file.Dispose();

    private void Append(ReadOnlySpan<byte> bytes)
    {
        RandomAccess.Write(_handle, bytes, _end);
        _end += bytes.Length;
    }

    /// <summary>Returns the next offset.</summary>
    private long Fill(Span<byte> bytes, long offset) => RandomAccess.Read(_handle, bytes, offset) == bytes.Length
        ? offset + bytes.Length
        : throw new IOException("A temporary file has been cut short.");
}
