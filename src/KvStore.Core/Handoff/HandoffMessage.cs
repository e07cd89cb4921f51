using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Handoff;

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

    /// <summary>Receiver: everything up to this batch is on its disk.</summary>
    public sealed record Acknowledge(HandoffId Handoff, ulong Session, ulong Number) : HandoffMessage(Handoff, Session);

    /// <summary>Either side: aborts the handoff, because the move was cancelled or the other side is not part of it.</summary>
    public sealed record Cancel(HandoffId Handoff, ulong Session) : HandoffMessage(Handoff, Session);
}
