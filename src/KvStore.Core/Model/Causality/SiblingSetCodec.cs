using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>
/// The bytes of a <see cref="SiblingSet"/>, on disk and between nodes. Canonical: equal states with equal values have equal
/// bytes.
/// <para>State: <c>format (1 byte) | clock (<see cref="ClockCodec"/>) | siblings (varint) | sibling...</c>. Sibling:
/// <c>flags (1 byte: 1 tombstone, 2 request id, 4 timestamp, 8 expiry, 16 touch) | dot | [session, sequence] | [timestamp] |
/// [expiry] | [touch] | value length | value</c>, numbers as varints, length and value only without flag 1.</para>
/// </summary>
internal static class SiblingSetCodec
{
    /// <summary>The format. Never reused for another.</summary>
    public const byte Format = 1;

    /// <summary>
    /// The format of a state with cells or totals: the plain format, followed by <see cref="ObjectCodec"/>'s output.
    /// </summary>
    public const byte ObjectFormat = 2;

    /// <summary>The maximum encoded size of a sibling excluding its value, in bytes.</summary>
    public const int MaxOverhead = 1 + ClockCodec.MaxDot + 6 * ClockCodec.MaxVarint;

    private const byte TombstoneFlag = 1;
    private const byte RequestFlag = 2;
    private const byte TimestampFlag = 4;
    private const byte ExpiryFlag = 8;
    private const byte TouchFlag = 16;
    private const byte KnownFlags = TombstoneFlag | RequestFlag | TimestampFlag | ExpiryFlag | TouchFlag;

    /// <summary>A bound on the encoded size, in bytes.</summary>
    public static long MaxSize(SiblingSet set)
    {
        var size = 1 + ClockCodec.MaxVarint + ClockCodec.MaxSize(set.Context) + (set.IsPlain ? 0 : ObjectCodec.MaxSize(set));
        foreach (var sibling in set.Siblings)
            size += MaxOverhead + sibling.Value.Length;
        return size;
    }

    /// <summary>Writes a state; returns its length, at most <see cref="MaxSize"/>.</summary>
    public static int Write(Span<byte> target, SiblingSet set)
    {
        target[0] = set.IsPlain ? Format : ObjectFormat;
        var length = 1 + ClockCodec.Write(target[1..], set.Context);
        length += ClockCodec.WriteVarint(target[length..], (ulong)set.Count);
        foreach (var sibling in set.Siblings)
            length += Write(target[length..], sibling);
        return target[0] == Format ? length : length + ObjectCodec.Write(target[length..], set);
    }

    /// <summary>
    /// Reads a state whose values share the memory of <paramref name="source"/>. Returns false if the input has an unknown
    /// format, is truncated, has trailing bytes or violates an invariant.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, [NotNullWhen(true)] out SiblingSet? set)
    {
        set = null;
        var rest = source.Span;
        if (rest.IsEmpty || rest[0] is not (Format or ObjectFormat))
            return false;
        rest = rest[1..];
        if (!ClockCodec.TryReadVector(ref rest, out var context) || !ClockCodec.TryReadVarint(ref rest, out var count)
            || count > (ulong)(rest.Length / ClockCodec.MinDot))
            return false;
        var siblings = new Sibling[(int)count];
        for (var i = 0; i < siblings.Length; i++)
        {
            if (!TryReadSibling(source, ref rest, out var sibling) || !context.Covers(sibling.Dot)
                || (i > 0 && siblings[i - 1].Dot >= sibling.Dot))
                return false;
            siblings[i] = sibling;
        }

        if (count == 0 && !context.IsEmpty)
            return false;
        if (source.Span[0] == ObjectFormat)
            set = ObjectCodec.Read(source[^rest.Length..], context, siblings);
        else if (rest.IsEmpty)
            set = SiblingSet.Wrap(context, siblings);
        return set is not null;
    }

    private static int Write(Span<byte> target, Sibling sibling)
    {
        target[0] = (byte)((sibling.IsTombstone ? TombstoneFlag : 0) | (sibling.Request.IsNone ? 0 : RequestFlag)
            | (sibling.Timestamp == HybridTimestamp.None ? 0 : TimestampFlag) | (sibling.ExpiresAt == 0 ? 0 : ExpiryFlag)
            | (sibling.TouchedAt == HybridTimestamp.None ? 0 : TouchFlag));
        var length = 1 + ClockCodec.Write(target[1..], sibling.Dot);
        if (!sibling.Request.IsNone)
        {
            length += ClockCodec.WriteVarint(target[length..], sibling.Request.Session);
            length += ClockCodec.WriteVarint(target[length..], sibling.Request.Sequence);
        }

        if (sibling.Timestamp != HybridTimestamp.None)
            length += ClockCodec.WriteVarint(target[length..], sibling.Timestamp.Value);
        if (sibling.ExpiresAt != 0)
            length += ClockCodec.WriteVarint(target[length..], (ulong)sibling.ExpiresAt);
        if (sibling.TouchedAt != HybridTimestamp.None)
            length += ClockCodec.WriteVarint(target[length..], sibling.TouchedAt.Value);
        if (sibling.IsTombstone)
            return length;
        length += ClockCodec.WriteVarint(target[length..], (ulong)sibling.Value.Length);
        sibling.Value.Span.CopyTo(target[length..]);
        return length + sibling.Value.Length;
    }

    private static bool TryReadSibling(
        ReadOnlyMemory<byte> source, ref ReadOnlySpan<byte> rest, [NotNullWhen(true)] out Sibling? sibling)
    {
        sibling = null;
        if (rest.IsEmpty || (rest[0] & ~KnownFlags) != 0)
            return false;
        var flags = rest[0];
        rest = rest[1..];
        ulong session = 0, sequence = 0, stamp = 0, expiry = 0, touch = 0, length = 0;
        var isValid = ClockCodec.TryReadDot(ref rest, out var dot)
            && ReadIf(flags, RequestFlag, ref rest, out session) && ReadIf(flags, RequestFlag, ref rest, out sequence)
            && ReadIf(flags, TimestampFlag, ref rest, out stamp) && ReadIf(flags, ExpiryFlag, ref rest, out expiry)
            && expiry <= long.MaxValue && ReadIf(flags, TouchFlag, ref rest, out touch)
            && ((flags & TombstoneFlag) != 0 || ClockCodec.TryReadVarint(ref rest, out length))
            && length <= (ulong)rest.Length;
        if (!isValid)
            return false;
        var value = source.Slice(source.Length - rest.Length, (int)length);
        rest = rest[(int)length..];
        var isTombstone = (flags & TombstoneFlag) != 0;
        sibling = new Sibling(dot, isTombstone ? default : value, isTombstone)
        {
            Request = new RequestId(session, sequence), Timestamp = new HybridTimestamp(stamp), ExpiresAt = (long)expiry,
            TouchedAt = new HybridTimestamp(touch),
        };
        return true;
    }

    private static bool ReadIf(byte flags, byte flag, ref ReadOnlySpan<byte> rest, out ulong value)
    {
        value = 0;
        return (flags & flag) == 0 || ClockCodec.TryReadVarint(ref rest, out value);
    }
}
