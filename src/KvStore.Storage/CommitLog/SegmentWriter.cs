using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.CommitLog;

/// <summary>
/// Writes one segment of the commit log. Owned by the commit queue and used under the store's gate, except for
/// <see cref="Sync"/>, which one thread at a time may run concurrently with appends.
/// <para>Invariants:
/// 1. When an append returns, the complete record is in the file and survives a process crash.
/// 2. An append that fails for lack of space leaves no trace, because the file is truncated. If that fails too, its exception
///    (operation "ftruncate") is thrown instead, and the store must stop.
/// 3. The durable offset in a record's header never exceeds the offset up to which the segment had been synced when the record
///    was written. The value 1 means only that all earlier segments are durable.</para>
/// <para>They describe the file, so they are not asserted. <c>KilledWriterSpec</c> checks 1, <c>FaultSpec</c> 2 and
/// <c>CrashPointSpec</c> 3.</para>
/// </summary>
internal sealed class SegmentWriter : IDisposable
{
    private const int KeptBuffer = 1 << 20;

    /// <summary>Zeros would double the bytes of larger records, whose syncs gain little from them.</summary>
    private const int MaxSmallRecord = 16 << 10;

    private static readonly byte[] Zeros = new byte[128 << 10];

    private readonly IWritableFile _file;
    private byte[] _buffer = new byte[4096];
    private long _durable;

    /// <summary>The bounds of the allocated space that has never been written. It is empty unless zeros are wanted.</summary>
    private long _unwrittenFrom, _unwrittenTo;

    /// <summary>The sequence number after the last batch; null before the first.</summary>
    private SequenceNumber? _next;

    /// <summary>Starts a segment in a new or recycled file. The header is written but not synced.</summary>
    internal SegmentWriter(IWritableFile file, FileNumber number)
    {
        _file = file;
        Number = number;
        Span<byte> header = stackalloc byte[CommitLogFormat.HeaderSize];
        CommitLogFormat.WriteHeader(header, number);
        _file.WriteAt(0, header);
        End = CommitLogFormat.HeaderSize;
    }

    /// <summary>Reopens a segment that was read up to <paramref name="end"/>, in order to seal it.</summary>
    internal SegmentWriter(IWritableFile file, FileNumber number, long end)
    {
        _file = file;
        Number = number;
        End = end;
    }

    internal FileNumber Number { get; }

    /// <summary>The offset of the next record.</summary>
    internal long End { get; private set; }

    /// <summary>Whether a sync has covered all records. Once true for a full segment, it stays true.</summary>
    internal bool IsDurable => Volatile.Read(ref _durable) == End;

    /// <summary>Notes that all earlier segments are durable. Later records show it by a nonzero "durable" field.</summary>
    internal void EarlierAreDurable() => Volatile.Write(ref _durable, Math.Max(1, Volatile.Read(ref _durable)));

    /// <summary>
    /// Keeps a few zeroed blocks ahead of the records, in a new file with this much allocated space. A file system records the
    /// first write to an allocated block in its metadata, which about doubles the time of that sync.
    /// </summary>
    internal void WriteZerosAhead(long allocatedBytes) => _unwrittenTo = allocatedBytes;

    /// <summary>Appends a batch of one operation, encoded in place.</summary>
    internal void AppendOne(SequenceNumber sequence, ValueKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> record = Reserve(CommitLogFormat.RecordHeaderSize + CommitLogFormat.BatchHeaderSize
            + Operations.MaxSize(key.Length, value.Length));
        WriteBatchHeader(record, sequence, 1);
        int size = CommitLogFormat.RecordHeaderSize + CommitLogFormat.BatchHeaderSize;
        size += Operations.Write(record[size..], kind, key, value);
        Append(record[..size]);
        _next = sequence + 1;
    }

    /// <summary>Appends a batch whose operations are encoded already.</summary>
    internal void AppendBatch(SequenceNumber first, int count, ReadOnlySpan<byte> operations)
    {
        const int before = CommitLogFormat.RecordHeaderSize + CommitLogFormat.BatchHeaderSize;
        Span<byte> record = Reserve(before + operations.Length);
        WriteBatchHeader(record, first, count);
        operations.CopyTo(record[before..]);
        Append(record[..(before + operations.Length)]);
        _next = SkipRecord.NextAfter(first, count, operations);
        if (_buffer.Length > KeptBuffer)
            _buffer = new byte[4096];
    }

    /// <summary>Appends an empty batch, whose header states how much is durable.</summary>
    internal void Vouch()
    {
        if (_next is { } next)
            AppendBatch(next, 0, []);
    }

    /// <summary>
    /// Appends the end record, which marks a clean close. Anything missing before it is then corruption, not a torn write.
    /// </summary>
    internal void AppendEnd() => Append(Reserve(CommitLogFormat.RecordHeaderSize));

    /// <summary>Makes everything appended before this call durable. Never called again after it has failed.</summary>
    internal void Sync()
    {
        long end = End;
        _file.Sync();
        Volatile.Write(ref _durable, end);
    }

    /// <summary>Truncates the file after the last record. Use it only for a segment that will not be recycled.</summary>
    internal void Trim() => _file.SetLength(End);

    /// <summary>Replaces what follows the last record with zeros, up to a length, or drops it if the disk is full.</summary>
    internal void ZeroTail(long length)
    {
        _file.SetLength(End);
        _unwrittenTo = 0;
        try
        {
            _file.Allocate(length);
        }
        catch (DiskFullException)
        {
            _file.SetLength(End);
        }
    }

    public void Dispose() => _file.Dispose();

    private static void WriteBatchHeader(Span<byte> record, SequenceNumber first, int count)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(record[CommitLogFormat.RecordHeaderSize..], first.Value);
        BinaryPrimitives.WriteInt32LittleEndian(record[(CommitLogFormat.RecordHeaderSize + 8)..], count);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Reserve(int size)
    {
        if (_buffer.Length < size)
            _buffer = new byte[Math.Max(size, 2 * Math.Min(_buffer.Length, KeptBuffer))];
        return _buffer.AsSpan(0, size);
    }

    private void Append(Span<byte> record)
    {
        CommitLogFormat.Seal(record, Number, End, (uint)Volatile.Read(ref _durable));
        try
        {
            if (record.Length <= MaxSmallRecord)
                ZeroAfter(End + record.Length);
            _file.WriteAt(End, record);
        }
        catch (DiskFullException)
        {
            _unwrittenTo = 0;
            _file.SetLength(End);
            throw;
        }

        End += record.Length;
    }

    private void ZeroAfter(long offset)
    {
        if (offset <= _unwrittenFrom || offset >= _unwrittenTo)
            return;
        int length = (int)Math.Min(Zeros.Length, _unwrittenTo - offset);
        _file.WriteAt(offset, Zeros.AsSpan(0, length));
        _unwrittenFrom = offset + length;
    }
}
