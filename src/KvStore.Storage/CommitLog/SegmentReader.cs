using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using KvStore.Storage.Format;

namespace KvStore.Storage.CommitLog;

/// <summary>The way in which the readable part of a segment ends.</summary>
internal enum SegmentEnd
{
    /// <summary>An end record: the segment was closed cleanly.</summary>
    Finished,

    /// <summary>No further write is visible.</summary>
    Clean,

    /// <summary>
    /// An unreadable record that no later one marks as durable. Almost always, a crash has interrupted it before its sync.
    /// </summary>
    Torn,
}

/// <summary>
/// Reads a segment from memory, record by record, and classifies its end. It never returns a partial record.
/// <para>The bytes after the last valid record are corruption, and the reader throws <see cref="CorruptionException"/>, in either
/// case:
/// 1. A later valid record states that these bytes were durable before it was written.
/// 2. Flipping one bit would make the record valid (<see cref="SingleBitDamage"/>), and it is not an end record.</para>
/// <para>Otherwise they are taken for a torn tail, and are dropped. Any bytes may be on the disk, so nothing is asserted.
/// <c>SegmentReaderSpec</c>, <c>LastRecordSpec</c> and <c>BitFlipSpec</c> check the classification.</para>
/// </summary>
internal ref struct SegmentReader
{
    private readonly ReadOnlySpan<byte> _segment;
    private readonly SegmentBytes? _source;
    private readonly FileNumber _number;
    private readonly string _path;
    private readonly uint _marker;

    internal SegmentReader(SegmentBytes source, FileNumber number, string path)
        : this(source.Span, number, path, source)
    {
    }

    internal SegmentReader(ReadOnlySpan<byte> segment, FileNumber number, string path, SegmentBytes? source = null)
    {
        _segment = segment;
        _source = source;
        source?.ReadTo(Math.Min(segment.Length, CommitLogFormat.HeaderSize));
        _number = number;
        _path = path;
        _marker = CommitLogFormat.Marker(number);
        Offset = CommitLogFormat.HeaderSize;

        // The header may be unwritten, or destroyed after a sync. Only the records behind it can tell which.
        if (!HeaderIsOurs())
            Stop(0);
    }

    /// <summary>The offset of the next record; after the last one, the end of the valid part.</summary>
    internal long Offset { get; private set; }

    internal SegmentEnd End { get; private set; } = SegmentEnd.Clean;

    /// <summary>Whether a record in this segment states that all earlier segments are durable.</summary>
    internal bool EarlierAreDurable { get; private set; }

    private bool _stopped;

    /// <summary>Reads the next batch: its first sequence number, its operation count and its operations.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal bool TryRead(out SequenceNumber first, out int count, out ReadOnlySpan<byte> operations)
    {
        first = default;
        count = 0;
        operations = default;
        if (_stopped)
            return false;
        if (!IsRecord((int)Offset, out int length, out uint durable))
        {
            Stop((int)Offset);
            return false;
        }

        EarlierAreDurable |= durable > 0;
        ReadOnlySpan<byte> payload = _segment.Slice((int)Offset + CommitLogFormat.RecordHeaderSize, length);
        if (length == CommitLogFormat.EndLength)
        {
            Offset += CommitLogFormat.RecordHeaderSize;
            End = SegmentEnd.Finished;
            _stopped = true;
            return false;
        }

        if (length < CommitLogFormat.BatchHeaderSize)
            throw new CorruptionException(_path, Offset, "a record is too short for a batch, though its checksum is right");
        first = new SequenceNumber(BinaryPrimitives.ReadUInt64LittleEndian(payload));
        count = BinaryPrimitives.ReadInt32LittleEndian(payload[8..]);
        operations = payload[CommitLogFormat.BatchHeaderSize..];
        Offset += CommitLogFormat.RecordHeaderSize + length;
        return true;
    }

    private readonly bool HeaderIsOurs()
    {
        if (_segment.Length < CommitLogFormat.HeaderSize)
            return false;
        ReadOnlySpan<byte> header = _segment[..CommitLogFormat.HeaderSize];
        uint stored = BinaryPrimitives.ReadUInt32LittleEndian(header[28..]);
        if (Crc32C.Mask(Crc32C.Of(header[..28])) != stored)
        {
            // A bit of the header flips before any record has vouched for a sync. If the segment counted as never written,
            // recovery would delete it with its acknowledged writes.
            if (SingleBitDamage.Explains(header[..28], 0, stored))
                throw new CorruptionException(_path, 0, "the segment's header fails its checksum by one bit");
            return false;
        }

        // A valid checksum rules out a torn write. If the segment of another format counted as empty, recovery would delete it.
        if (!header.StartsWith(CommitLogFormat.Magic))
            throw new UnsupportedFormatException(_path, "it is not a commit log segment of this engine");
        uint version = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
        if (version != CommitLogFormat.Version)
            throw new UnsupportedFormatException(
                _path, $"its commit log format is {version}, and this release reads {CommitLogFormat.Version}");
        ulong named = BinaryPrimitives.ReadUInt64LittleEndian(header[16..]);

        // Recycling gives a file a higher number, never a lower one. This segment was renamed or copied from elsewhere, and its
        // writes would be deleted unread.
        if (named > _number.Value)
            throw new CorruptionException(_path, 16, $"the header names segment {named}");

        // A segment is renamed for recycling, and the power fails before its new header is on the disk. Its old records are in
        // tables.
        return named == _number.Value;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private readonly bool IsRecord(int at, out int length, out uint durable)
    {
        if (!HasRoom(at, out length, out durable))
            return false;
        ReadOnlySpan<byte> covered = _segment.Slice(at + 4, CommitLogFormat.RecordHeaderSize - 4 + length);

        // The checksum covers the segment's number and the offset. Otherwise a record that is left in a recycled file, or one
        // within a client's value, could be replayed as a write.
        return CommitLogFormat.Checksum(covered, _number, at) == StoredChecksum(at);
    }

    private readonly uint StoredChecksum(int at) => Crc32C.Unmask(BinaryPrimitives.ReadUInt32LittleEndian(_segment[at..]));

    /// <summary>Returns whether the offset holds a record marker and a length that fits in the segment.</summary>
    private readonly bool HasRoom(int at, out int length, out uint durable)
    {
        length = 0;
        durable = 0;
        if (at < CommitLogFormat.HeaderSize || at + CommitLogFormat.RecordHeaderSize > _segment.Length)
            return false;
        _source?.ReadTo(at + CommitLogFormat.RecordHeaderSize);
        ReadOnlySpan<byte> header = _segment.Slice(at, CommitLogFormat.RecordHeaderSize);
        uint stated = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
        if (BinaryPrimitives.ReadUInt32LittleEndian(header[4..]) != _marker)
            return false;

        // A crash leaves the header of a record, but not the growth of the file. No checksum has confirmed this length yet.
        if (stated > (uint)(_segment.Length - at - CommitLogFormat.RecordHeaderSize))
            return false;

        length = (int)stated;
        _source?.ReadTo(at + CommitLogFormat.RecordHeaderSize + length);
        durable = BinaryPrimitives.ReadUInt32LittleEndian(header[12..]);
        return true;
    }

    /// <summary>Stops reading and classifies the bytes at <paramref name="at"/>, which are not a valid record.</summary>
    private void Stop(int at)
    {
        _stopped = true;
        Offset = at;
        _source?.ReadTo(_segment.Length);
        Span<byte> marker = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(marker, _marker);
        PartialChecksums checksums = default;
        for (int from = at + 1; from < _segment.Length;)
        {
            int found = _segment[from..].IndexOf(marker);
            if (found < 0)
                break;
            int record = from + found - 4;
            from += found + 1;
            if (record <= at)
                continue;
            if (!IsRecordAfter(at, record, ref checksums, out uint durable))
                continue;

            // This record is not replayed, but it still proves that a gap before this segment is damage.
            EarlierAreDurable |= durable > 0;

            // A record is synced and acknowledged, and the disk damages it later. As a torn tail, it would be dropped with all
            // that follows. A valid later record alone proves nothing, because unsynced pages reach the disk in any order.
            // The value 1 refers only to earlier segments, so it does not vouch for the header at offset 0.
            if (durable > Math.Max(at, 1))
                throw new CorruptionException(_path, at, "a record is unreadable, but a later one marks it as durable");
        }

        if (at >= CommitLogFormat.HeaderSize && at + CommitLogFormat.RecordHeaderSize <= _segment.Length)
            End = JudgeTail(at);
    }

    /// <summary>
    /// Like <see cref="IsRecord"/>, but cheap to call at many offsets, because values may contain the marker any number of times.
    /// </summary>
    private readonly bool IsRecordAfter(int stop, int at, scoped ref PartialChecksums checksums, out uint durable)
    {
        if (!HasRoom(at, out int length, out durable))
            return false;
        if (checksums.IsNone)
            checksums = new PartialChecksums(_segment[stop..]);
        uint seed = CommitLogFormat.Seed(_number, at);
        return checksums.Append(seed, at + 4 - stop, CommitLogFormat.RecordHeaderSize - 4 + length) == StoredChecksum(at);
    }

    private readonly SegmentEnd JudgeTail(int at)
    {
        ReadOnlySpan<byte> header = _segment.Slice(at, CommitLogFormat.RecordHeaderSize);
        uint marker = BinaryPrimitives.ReadUInt32LittleEndian(header[4..]);
        int markerBits = BitOperations.PopCount(marker ^ _marker);

        // Zeros or the old data of a recycled file follow the last record. If they counted as torn, every crash would report a
        // loss. One wrong bit may be damage to a record's marker, which the checksum reveals below.
        if (markerBits > 1)
            return SegmentEnd.Clean;

        uint stored = BinaryPrimitives.ReadUInt32LittleEndian(header);
        uint stated = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
        int room = _segment.Length - at - CommitLogFormat.RecordHeaderSize;
        uint seed = CommitLogFormat.Seed(_number, at);

        // End records are exempt. One torn after its length differs from the intended record by one bit, in "durable", and it
        // holds no data that could be lost.
        bool mayBeBatch = stated <= (uint)room && stated != CommitLogFormat.EndLength;
        if (mayBeBatch)
        {
            // The last record is synced and acknowledged, the process crashes before another one vouches for it, and a bit
            // flips. As a torn tail, that write would be dropped.
            ReadOnlySpan<byte> record = _segment.Slice(at, CommitLogFormat.RecordHeaderSize + (int)stated);
            if (SingleBitDamage.IsOnlyExplanation(record, at, seed))
                throw new CorruptionException(_path, at, "a record fails its checksum by one bit");
        }

        // If the flipped bit is in the length, the check above has covered the wrong bytes, so each possible length is tried.
        Span<byte> repaired = stackalloc byte[CommitLogFormat.RecordHeaderSize - 4];
        for (int bit = 0; markerBits == 0 && bit < 32; bit++)
        {
            uint length = stated ^ (1u << bit);
            if (length > (uint)Math.Min(room, SingleBitDamage.MaxBytes))
                continue;
            header[4..].CopyTo(repaired);
            BinaryPrimitives.WriteUInt32LittleEndian(repaired[4..], length);
            uint crc = Crc32C.Append(
                Crc32C.Append(seed, repaired), _segment.Slice(at + CommitLogFormat.RecordHeaderSize, (int)length));
            if (Crc32C.Mask(crc) == stored)
                throw new CorruptionException(_path, at, "a record's length is wrong by one bit");
        }

        return SegmentEnd.Torn;
    }
}
