using System.Buffers.Binary;

namespace KvStore.Core.Journals;

/// <summary>
/// The offsets that an index has given out, as its counter row stores them. They jump ahead after a rewind or a physical restore.
/// A reader needs the jumps to tell a deleted event from an offset that never had one, and to notice that it has seen lost ones.
/// </summary>
/// <param name="Last">The highest offset.</param>
/// <param name="Jumps">The latest jumps, oldest first.</param>
internal sealed record IssuedOffsets(long Last, IReadOnlyList<OffsetJump> Jumps)
{
    /// <summary>Every page of the index carries the row, so it must stay small.</summary>
    private const int MaxJumps = 64;

    private const int JumpBytes = 2 * sizeof(long);

    public static readonly IssuedOffsets None = new(Last: 0, Jumps: []);

    /// <summary>An empty value stands for a missing row.</summary>
    public static IssuedOffsets Decode(ReadOnlyMemory<byte> row)
    {
        var jumps = new OffsetJump[row.Length / JumpBytes];
        for (var i = 0; i < jumps.Length; i++)
        {
            var bytes = row.Span[(i * JumpBytes)..];
            var after = BinaryPrimitives.ReadInt64BigEndian(bytes);
            jumps[i] = new OffsetJump(after, Through: BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..]));
        }
        return new IssuedOffsets(JournalKeys.ReadCounter(row), jumps);
    }

    /// <summary>The last offset ends the row, where <see cref="JournalKeys.ReadCounter"/> finds it.</summary>
    public byte[] Encode()
    {
        var row = new byte[(Jumps.Count * JumpBytes) + sizeof(long)];
        for (var i = 0; i < Jumps.Count; i++)
        {
            var bytes = row.AsSpan(i * JumpBytes);
            BinaryPrimitives.WriteInt64BigEndian(bytes, Jumps[i].After);
            BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], Jumps[i].Through);
        }
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(^sizeof(long)), Last);
        return row;
    }

    /// <summary>Continues above the floors of the journal and its log. A restore of the journal records its own jump.</summary>
    public IssuedOffsets RaisedTo(long journalFloor, long logFloor)
    {
        var last = Math.Max(Last, journalFloor);
        if (logFloor <= last) return this with { Last = last };
        return new IssuedOffsets(logFloor, [.. Jumps.TakeLast(MaxJumps - 1), new OffsetJump(last, logFloor)]);
    }

    /// <summary>Counts the skipped offsets in a range that excludes its first bound.</summary>
    public long CountSkipped(long after, long through) => Jumps.Sum(jump => jump.CountWithin(after, through));

    public bool HasSkipped(long offset) => CountSkipped(offset - 1, offset) > 0;
}

/// <summary>Offsets that an index has skipped.</summary>
/// <param name="After">The last offset before the jump.</param>
/// <param name="Through">The last skipped offset.</param>
internal readonly record struct OffsetJump(long After, long Through)
{
    public long CountWithin(long after, long through) => Math.Max(0, Math.Min(through, Through) - Math.Max(after, After));
}
