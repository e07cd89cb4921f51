using KvStore.Core.Causality;

namespace KvStore.Core.Coordination;

/// <summary>A complete primary's undecoded reply to a read of an unreserved key. Never a large object.</summary>
/// <param name="Bytes">The stored state or its header; empty if the key does not exist.</param>
/// <param name="IsHeader">Whether the bytes are only the <see cref="StateHeader"/>.</param>
internal readonly record struct StoredReply(ReadOnlyMemory<byte> Bytes, bool IsHeader = false)
{
    /// <summary>The length of the value that a header lacks; otherwise 0.</summary>
    public int OmittedBytes => IsHeader ? StateHeader.ValueLengthOf(Bytes.Span) : 0;

    /// <summary>Whether both stand for the same bytes.</summary>
    public bool Matches(in StoredReply other)
    {
        if (IsHeader == other.IsHeader) return Bytes.Span.SequenceEqual(other.Bytes.Span);
        return IsHeader ? StateHeader.Matches(Bytes.Span, other.Bytes.Span) : StateHeader.Matches(other.Bytes.Span, Bytes.Span);
    }

    /// <summary>Returns null for a damaged record. The state of a header lacks its value.</summary>
    public SiblingSet? Decode()
    {
        if (IsHeader) return StateHeader.Decode(Bytes.Span);
        if (Bytes.IsEmpty) return SiblingSet.Empty;
        return SiblingSetCodec.TryRead(Bytes, out var state) ? state : null;
    }
}
