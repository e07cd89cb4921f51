using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Data;

/// <summary>
/// Encodes a <see cref="ReplicaMeta"/>: <c>format | flags (1 fallback, 2 complete, 4 incarnation, 8 must compare, 16 term) |
/// [incarnation node (16), incarnation number, lease end] | fence generation | fence number | [term number, term leader (16)] |
/// watermarks | origins</c>. Numbers are varints, and clocks use <see cref="ClockCodec"/>.
/// </summary>
internal static class ReplicaMetaCodec
{
    private const byte Format = 1;
    private const byte FallbackFlag = 1;
    private const byte CompleteFlag = 2;
    private const byte IncarnationFlag = 4;
    private const byte MustCompareFlag = 8;
    private const byte TermFlag = 16;

    public static byte[] Write(ReplicaMeta meta)
    {
        var bytes = new byte[
            2 + 2 * NodeId.Size + 5 * ClockCodec.MaxVarint
            + ClockCodec.MaxSize(meta.Watermarks) + ClockCodec.MaxSize(meta.Origins)];
        bytes[0] = Format;
        bytes[1] = (byte)((meta.Role == ReplicaRole.Fallback ? FallbackFlag : 0) | (meta.IsWhole ? CompleteFlag : 0)
            | (meta.Tenure is null ? 0 : IncarnationFlag) | (meta.MustCompare ? MustCompareFlag : 0)
            | (meta.Term.IsNone ? 0 : TermFlag));
        var length = 2;
        if (meta.Tenure is { } incarnation)
        {
            incarnation.Node.Write(bytes.AsSpan(length));
            length += NodeId.Size;
            length += ClockCodec.WriteVarint(bytes.AsSpan(length), incarnation.Tenure);
            length += ClockCodec.WriteVarint(bytes.AsSpan(length), meta.LeaseEnd);
        }

        length += ClockCodec.WriteVarint(bytes.AsSpan(length), meta.Fence.Generation);
        length += ClockCodec.WriteVarint(bytes.AsSpan(length), meta.Fence.Number);
        if (!meta.Term.IsNone)
        {
            length += ClockCodec.WriteVarint(bytes.AsSpan(length), meta.Term.Number);
            meta.Term.Leader.Write(bytes.AsSpan(length));
            length += NodeId.Size;
        }

        length += ClockCodec.Write(bytes.AsSpan(length), meta.Watermarks);
        length += ClockCodec.Write(bytes.AsSpan(length), meta.Origins);
        return bytes[..length];
    }

    /// <summary>Returns false if the bytes have another format, are truncated, or have trailing data.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out ReplicaMeta? meta)
    {
        meta = null;
        if (bytes.Length < 2 || bytes[0] != Format
            || bytes[1] > (FallbackFlag | CompleteFlag | IncarnationFlag | MustCompareFlag | TermFlag))
            return false;
        var flags = bytes[1];
        bytes = bytes[2..];
        if (!TryReadIncarnation(flags, ref bytes, out var incarnation, out var leaseEnd)
            || !ClockCodec.TryReadVarint(ref bytes, out var generation) || generation > uint.MaxValue
            || !ClockCodec.TryReadVarint(ref bytes, out var number) || !TryReadTerm(flags, ref bytes, out var term)
            || !ClockCodec.TryReadVector(ref bytes, out var watermarks)
            || !ClockCodec.TryReadVector(ref bytes, out var origins) || !bytes.IsEmpty)
            return false;
        var role = (flags & FallbackFlag) != 0 ? ReplicaRole.Fallback : ReplicaRole.Primary;
        meta = new ReplicaMeta(
            role, incarnation, leaseEnd, watermarks, origins,
            new RingEpoch((uint)generation, number), (flags & CompleteFlag) != 0)
        {
            MustCompare = (flags & MustCompareFlag) != 0,
            Term = term,
        };
        return true;
    }

    private static bool TryReadTerm(byte flags, ref ReadOnlySpan<byte> bytes, out Term term)
    {
        term = Term.None;
        if ((flags & TermFlag) == 0)
            return true;
        if (!ClockCodec.TryReadVarint(ref bytes, out var number) || number == 0 || bytes.Length < NodeId.Size)
            return false;
        term = new Term(number, NodeId.Read(bytes));
        bytes = bytes[NodeId.Size..];
        return true;
    }

    private static bool TryReadIncarnation(
        byte flags, ref ReadOnlySpan<byte> bytes, out Incarnation? incarnation, out ulong leaseEnd)
    {
        incarnation = null;
        leaseEnd = 0;
        if ((flags & IncarnationFlag) == 0)
            return true;
        if (bytes.Length < NodeId.Size)
            return false;
        var node = NodeId.Read(bytes);
        bytes = bytes[NodeId.Size..];
        if (!ClockCodec.TryReadVarint(ref bytes, out var number) || !ClockCodec.TryReadVarint(ref bytes, out leaseEnd))
            return false;
        incarnation = new Incarnation(node, number);
        return true;
    }
}
