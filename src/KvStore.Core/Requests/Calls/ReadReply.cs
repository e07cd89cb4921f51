using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Calls;

/// <summary>The kind of a replica's reply to a read.</summary>
internal enum ReadReplyKind : byte
{
    /// <summary>The replica holds a state, possibly a tombstone.</summary>
    Found = 0,

    /// <summary>The replica is a complete primary, and the key does not exist.</summary>
    NotFound = 1,

    /// <summary>The replica has no record, but is a fallback or an incomplete primary, so the key may exist.</summary>
    NoInformation = 2,

    /// <summary>The record is unreadable. This is never treated as absent.</summary>
    Unreadable = 3,
}

/// <summary>A replica's reply to a read.</summary>
/// <param name="Kind">The kind of reply.</param>
/// <param name="Set">The stored state; <see cref="SiblingSet.Empty"/> unless found.</param>
/// <param name="Provisional">Whether the replica is a fallback or incomplete, so that its state is not authoritative.</param>
internal sealed record ReadReply(ReadReplyKind Kind, SiblingSet Set, bool Provisional)
{
    /// <summary>A complete primary's reply for an absent key.</summary>
    public static readonly ReadReply NotFound = new(ReadReplyKind.NotFound, SiblingSet.Empty, Provisional: false);

    /// <summary>The reply of a fallback or incomplete primary that has no record.</summary>
    public static readonly ReadReply NoInformation = new(ReadReplyKind.NoInformation, SiblingSet.Empty, Provisional: true);

    /// <summary>The reply for a damaged record.</summary>
    public static readonly ReadReply Unreadable = new(ReadReplyKind.Unreadable, SiblingSet.Empty, Provisional: true);

    /// <summary>The records of the reservations that cover the key at this replica.</summary>
    public ImmutableArray<BucketKey> ReservedBy { get; init; } = [];

    /// <summary>Whether the encoded state, which is empty for an absent key, says all that this reply does.</summary>
    public bool IsOnlyRecord
    {
        get
        {
            if (Provisional || !ReservedBy.IsEmpty) return false;

            // Not every state keeps its encoding. The coordinator would take the empty bytes for "not found".
            return Kind == ReadReplyKind.NotFound || (Kind == ReadReplyKind.Found && !Set.Encoded.Bytes.IsEmpty);
        }
    }

    /// <summary>Returns the reply for a stored state.</summary>
    public static ReadReply Found(SiblingSet set, bool provisional) => new(ReadReplyKind.Found, set, provisional);
}
