using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>
/// The bytes of a <see cref="SiblingSet"/>, on disk and between nodes. Canonical: equal states with equal values have equal
/// bytes.
/// <para>State: <c>format (1 byte) | clock (<see cref="ClockCodec"/>) | siblings (varint) | sibling...</c>. Sibling:
/// <c>flags (1 byte: 1 tombstone, 2 request id, 4 timestamp, 8 expiry, 16 touch) | dot | [session, sequence] | [timestamp] |
/// [expiry] | [touch] | value length | value</c>, numbers as varints, length and value only without flag 1.</para>
/// <para>A state keeps the bytes that it was decoded from, and a small one keeps its first encoding. A write is therefore encoded
/// once, and every replica stores those bytes. A large object is always encoded anew.</para>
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

    /// <summary>The longest encoding of which a state keeps a copy. The copy at most doubles its memory.</summary>
    public const int MaxKeptBytes = 2048;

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

    /// <summary>Whether a record has the format of a plain state, which is never a large object. Checks nothing else.</summary>
    public static bool IsPlain(ReadOnlySpan<byte> stored) => stored is [Format, ..];

    /// <summary>Returns the length of the value that ends a plain state with one sibling, or 0 for any other bytes.</summary>
    public static int LengthOfOnlyValue(ReadOnlySpan<byte> stored)
    {
        if (!IsPlain(stored)) return 0;
        var rest = stored[1..];
        if (!ClockCodec.TryReadVector(ref rest, out _)) return 0;
        if (rest is not [1, var flags, ..] || (flags & ~KnownFlags) != 0) return 0;
        rest = rest[2..];
        return TryReadFields(flags, known: default, ref rest, out var fields) && fields.Length == rest.Length ? fields.Length : 0;
    }

    /// <summary>Writes a state; returns its length, at most <see cref="MaxSize"/>.</summary>
    public static int Write(Span<byte> target, SiblingSet set)
    {
        if (set.Encoded.Bytes is { IsEmpty: false } kept)
        {
            kept.Span.CopyTo(target);
            return kept.Length;
        }

        var length = WriteFields(target, set);
        if (length <= MaxKeptBytes && MayKeepBytes(set))
            set.Encoded.Set(target[..length].ToArray());
        return length;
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
        var format = rest[0];
        var isCanonical = true;
        rest = rest[1..];
        var clock = rest;
        if (!ClockCodec.TryReadVector(ref rest, out var context))
            return false;
        var known = context.Entries is [var entry] ? new KnownDot(entry, clock[1..^rest.Length]) : default;
        if (!ClockCodec.TryReadVarint(ref rest, out var count) || count > (ulong)(rest.Length / ClockCodec.MinDot))
            return false;
        var siblings = count == 1 && format == Format ? null : new Sibling[(int)count];
        Sibling? last = null;
        for (var i = 0; i < (int)count; i++)
        {
            var flags = rest.IsEmpty ? 0 : rest[0];
            if (!TryReadSibling(source, known, ref rest, out var sibling) || !context.Covers(sibling.Dot)
                || (last is not null && last.Dot >= sibling.Dot))
                return false;
            isCanonical &= flags == FlagsOf(sibling);
            last = sibling;
            if (siblings is not null)
                siblings[i] = sibling;
        }

        if (count == 0 && !context.IsEmpty)
            return false;
        if (format == ObjectFormat)
            set = ObjectCodec.Read(source[^rest.Length..], context, siblings!);
        else if (rest.IsEmpty)
            set = siblings is null ? new SiblingSet(context, last!) : SiblingSet.Wrap(context, siblings);
        // A value already keeps the source alive. A tombstone does not, and the source may be part of a large buffer.
        if (set is not null && isCanonical && last is { IsTombstone: false } && MayKeepBytes(set))
            set.Encoded.Set(source);
        return set is not null;
    }

    private static bool MayKeepBytes(SiblingSet set) => !set.IsEmpty && !set.Cells.IsLarge;

    private static int WriteFields(Span<byte> target, SiblingSet set)
    {
        target[0] = set.IsPlain ? Format : ObjectFormat;
        var length = 1 + ClockCodec.Write(target[1..], set.Context);
        length += ClockCodec.WriteVarint(target[length..], (ulong)set.Count);
        foreach (var sibling in set.Siblings)
            length += Write(target[length..], sibling);
        return target[0] == Format ? length : length + ObjectCodec.Write(target[length..], set);
    }

    private static byte FlagsOf(Sibling sibling) =>
        (byte)((sibling.IsTombstone ? TombstoneFlag : 0) | (sibling.Request.IsNone ? 0 : RequestFlag)
            | (sibling.Timestamp == HybridTimestamp.None ? 0 : TimestampFlag) | (sibling.ExpiresAt == 0 ? 0 : ExpiryFlag)
            | (sibling.TouchedAt == HybridTimestamp.None ? 0 : TouchFlag));

    private static int Write(Span<byte> target, Sibling sibling)
    {
        target[0] = FlagsOf(sibling);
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
        ReadOnlyMemory<byte> source, scoped in KnownDot known, ref ReadOnlySpan<byte> rest,
        [NotNullWhen(true)] out Sibling? sibling)
    {
        sibling = null;
        if (rest.IsEmpty || (rest[0] & ~KnownFlags) != 0)
            return false;
        var flags = rest[0];
        rest = rest[1..];
        if (!TryReadFields(flags, known, ref rest, out var fields))
            return false;
        var value = source.Slice(source.Length - rest.Length, fields.Length);
        rest = rest[fields.Length..];
        var isTombstone = (flags & TombstoneFlag) != 0;
        sibling = new Sibling(fields.Dot, isTombstone ? default : value, isTombstone)
        {
            Request = fields.Request, Timestamp = fields.Timestamp, ExpiresAt = fields.ExpiresAt, TouchedAt = fields.TouchedAt,
        };
        return true;
    }

    /// <summary>Reads what lies between a sibling's flags and its value, and checks that the value follows.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadFields(byte flags, scoped in KnownDot known, ref ReadOnlySpan<byte> rest, out SiblingFields fields)
    {
        ulong session = 0, sequence = 0, stamp = 0, expiry = 0, touch = 0, length = 0;
        var isValid = known.TryReadDot(ref rest, out var dot)
            && ReadIf(flags, RequestFlag, ref rest, out session) && ReadIf(flags, RequestFlag, ref rest, out sequence)
            && ReadIf(flags, TimestampFlag, ref rest, out stamp) && ReadIf(flags, ExpiryFlag, ref rest, out expiry)
            && expiry <= long.MaxValue && ReadIf(flags, TouchFlag, ref rest, out touch)
            && ((flags & TombstoneFlag) != 0 || ClockCodec.TryReadVarint(ref rest, out length))
            && length <= (ulong)rest.Length;
        fields = isValid
            ? new SiblingFields(dot, new RequestId(session, sequence), new(stamp), (long)expiry, new(touch), (int)length)
            : default;
        return isValid;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool ReadIf(byte flags, byte flag, ref ReadOnlySpan<byte> rest, out ulong value)
    {
        value = 0;
        return (flags & flag) == 0 || ClockCodec.TryReadVarint(ref rest, out value);
    }

    /// <summary>The only entry of a clock, with its bytes. It is usually also the dot of the only sibling.</summary>
    private readonly ref struct KnownDot(Dot entry, ReadOnlySpan<byte> bytes)
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;

        public bool TryReadDot(scoped ref ReadOnlySpan<byte> rest, out Dot dot)
        {
            if (_bytes.IsEmpty || !rest.StartsWith(_bytes))
                return ClockCodec.TryReadDot(ref rest, out dot);
            dot = entry;
            rest = rest[_bytes.Length..];
            return true;
        }
    }

    private readonly record struct SiblingFields(
        Dot Dot, RequestId Request, HybridTimestamp Timestamp, long ExpiresAt, HybridTimestamp TouchedAt, int Length);
}
