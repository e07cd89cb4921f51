using System.Buffers.Binary;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Reads the numbers and strings of the RDB format, from memory or block by block from a file. Malformed data is an
/// <see cref="RdbFormatException"/>.
/// <para>One owner; not thread-safe.</para>
/// Invariants: (1) returned bytes are never overwritten; (2) no length is trusted beyond the bytes that are left; (3) no string
/// of more than <see cref="MaxStringBytes"/> is held in memory.
/// </summary>
/// <param name="bytes">All of the data.</param>
/// <param name="work">The budget of the command that reads it, which also limits the decompressed size.</param>
internal sealed class PayloadReader(ReadOnlyMemory<byte> bytes, WorkBudget? work = null)
{
    public const int MaxStringBytes = CommandLimits.MaxAtomicBytes;

    private const int BlockBytes = 64 * 1024;

    /// <summary>LZF's longest reference makes 264 bytes of 3.</summary>
    private const int MaxCompressionRatio = 88;

    /// <summary>Beyond any file, and small enough for sums not to overflow.</summary>
    private const long MaxLength = 1L << 48;

    private readonly Action<Memory<byte>>? _read;
    private ReadOnlyMemory<byte> _block = bytes, _rest = bytes;
    private long _unread, _expanded;
    private ulong _crcBeforeBlock;

    /// <param name="read">Fills a buffer with the next bytes of a file.</param>
    /// <param name="length">The size of the file.</param>
    public PayloadReader(Action<Memory<byte>> read, long length)
        : this(ReadOnlyMemory<byte>.Empty)
    {
        _read = read;
        _unread = length;
    }

    public long Left => _rest.Length + _unread;

    public bool IsAtEnd => Left == 0;

    /// <summary>The checksum of the bytes consumed so far.</summary>
    public ulong Checksum => Crc64.Append(_crcBeforeBlock, _block.Span[..^_rest.Length]);

    /// <summary>
    /// The size of the last string that <see cref="Text"/> skipped as too large and returned as empty. The caller resets it.
    /// </summary>
    public long OmittedBytes { get; set; }

    /// <summary>Whether the current value is malformed, although its end can be found. The caller resets it.</summary>
    public bool IsValueInvalid { get; set; }

    public static RdbFormatException Damaged() => new("The data is damaged. Copy the file again, or save a new one.");

    /// <summary>Enumerates the items of a string that has been read in full, so that its damage ends only the value.</summary>
    public IEnumerable<T> Unpack<T>(Func<IEnumerable<T>> unpack)
    {
        IEnumerator<T>? items = null;
        while (MoveNext()) yield return items!.Current;
        items?.Dispose();

        bool MoveNext()
        {
            try
            {
                items ??= unpack().GetEnumerator();
                return items.MoveNext();
            }
            catch (RdbFormatException)
            {
                IsValueInvalid = true;
                return false;
            }
        }
    }

    public ReadOnlyMemory<byte> Take(long count)
    {
        if (count < 0) throw Damaged();
        if (count > _rest.Length) Fill(count);
        var taken = _rest[..(int)count];
        _rest = _rest[taken.Length..];
        return taken;
    }

    public byte Byte() => Take(1).Span[0];

    /// <summary>Reads a signed little-endian integer.</summary>
    public long Number(int size)
    {
        var number = 0L;
        foreach (var next in Take(size).Span) number = number >>> 8 | (long)next << 56;
        return number >> (64 - 8 * size);
    }

    /// <summary>Reads a <see cref="Number"/> and returns it as decimal text.</summary>
    public ReadOnlyMemory<byte> Digits(int size) => ArgumentParser.OfInteger(Number(size));

    /// <summary>A number that is encoded as a length and may use all 64 bits, such as an id.</summary>
    public ulong Unsigned() => Unsigned(Byte());

    public long Length() => Length(Byte());

    public long Length(byte first)
    {
        var length = Unsigned(first);
        return length <= MaxLength ? (long)length : throw Damaged();
    }

    public ReadOnlyMemory<byte> Text() => Byte() switch
    {
        >= 0xC0 and <= 0xC2 and var first => Digits(1 << (first - 0xC0)),
        0xC3 => Compressed(stored: Length(), length: Length()),
        var first => Plain(Length(first)),
    };

    /// <summary>Decompresses LZF, which consists of literal runs and back-references.</summary>
    private static byte[] Expand(PayloadReader input, int length)
    {
        var output = new byte[length];
        var done = 0;
        while (!input.IsAtEnd)
        {
            var (high, low) = int.DivRem(input.Byte(), 32);
            if (high == 0)
            {
                done += input.Take(low + 1).Span.TryCopyTo(output.AsSpan(done)) ? low + 1 : throw Damaged();
                continue;
            }
            var end = done + 2 + high + (high == 7 ? input.Byte() : 0);
            var back = (low << 8) + input.Byte() + 1;
            if (back > done || end > length) throw Damaged();
            for (; done < end; done++) output[done] = output[done - back];
        }
        return done == length ? output : throw Damaged();
    }

    private ulong Unsigned(byte first) => first switch
    {
        < 0x40 => first,
        < 0x80 => (uint)((first & 0x3F) << 8 | Byte()),
        0x80 => BinaryPrimitives.ReadUInt32BigEndian(Take(sizeof(uint)).Span),
        0x81 => BinaryPrimitives.ReadUInt64BigEndian(Take(sizeof(ulong)).Span),
        _ => throw Damaged(),
    };

    private ReadOnlyMemory<byte> Plain(long length) => length > MaxStringBytes ? Omit(length, length) : Take(length);

    private ReadOnlyMemory<byte> Compressed(long stored, long length)
    {
        if (work is not null && (_expanded += length) > CommandLimits.MaxAtomicBytes)
            throw new RefusedException(MemberBuffer.TooMany);
        work?.Hold(length);
        work?.Spend(length / 4);
        if (length > stored * MaxCompressionRatio) throw Damaged();
        return Math.Max(stored, length) > MaxStringBytes
            ? Omit(stored, Math.Max(stored, length))
            : Expand(new PayloadReader(Take(stored)), (int)length);
    }

    private ReadOnlyMemory<byte> Omit(long stored, long length)
    {
        for (; stored > 0; stored -= BlockBytes) Take(Math.Min(stored, BlockBytes));
        OmittedBytes = length;
        return default;
    }

    private void Fill(long count)
    {
        if (_read is null) throw Damaged();
        if (count > Left) throw new RdbFormatException("The file is cut off or damaged. Copy it again, or save a new one.");
        var block = new byte[Math.Min(Math.Max(count, BlockBytes), Left)];
        _rest.CopyTo(block);
        _read(block.AsMemory(_rest.Length));
        _crcBeforeBlock = Checksum;
        _unread = Left - block.Length;
        _block = _rest = block;
    }
}
