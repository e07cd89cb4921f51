using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.HandoffStreams;

/// <summary>
/// A message between the two sides of a handoff. The receiver chooses a random session number for each request. Messages with
/// another session number are stale and are ignored.
/// </summary>
internal abstract record HandoffMessage(HandoffId Handoff, ulong Session)
{
    /// <summary>Receiver: send everything after this key (null: from the start).</summary>
    public sealed record Request(HandoffId Handoff, ulong Session, BucketKey? After) : HandoffMessage(Handoff, Session);

    /// <summary>
    /// Source: all keys after <c>After</c> (null: from the start) up to the last item, in order. <paramref name="Seen"/> contains
    /// the events that the source is known to have seen when it took the snapshot.
    /// </summary>
    public sealed record Batch(
        HandoffId Handoff, ulong Session, ulong Number, BucketKey? After, ImmutableArray<HandoffItem> Items, bool IsLast,
        VersionVector Seen)
        : HandoffMessage(Handoff, Session);

    /// <summary>Receiver: it has written everything up to this batch.</summary>
    public sealed record Acknowledge(HandoffId Handoff, ulong Session, ulong Number) : HandoffMessage(Handoff, Session);

    /// <summary>Either side: aborts the handoff, because the move was cancelled or the other side is not part of it.</summary>
    public sealed record Cancel(HandoffId Handoff, ulong Session) : HandoffMessage(Handoff, Session);
}

/// <summary>Identifies one stream by its partition, source, receiver and the epoch of its move.</summary>
internal readonly record struct HandoffId(PartitionId Partition, NodeId Source, NodeId Receiver, RingEpoch Epoch);

/// <summary>One streamed key with its siblings or, for a strong key, its acceptor state.</summary>
internal sealed record HandoffItem(BucketKey Key, SiblingSet? Siblings, AcceptorState<RegisterValue>? Register)
{
    /// <summary>A key of an ordinary bucket.</summary>
    public static HandoffItem Of(BucketKey key, SiblingSet siblings) => new(key, siblings, null);

    /// <summary>A strong key.</summary>
    public static HandoffItem Of(BucketKey key, AcceptorState<RegisterValue> register) => new(key, null, register);
}
