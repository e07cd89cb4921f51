using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.HandoffStreams;

/// <summary>
/// An action that a <see cref="HandoffSender"/> or <see cref="HandoffReceiver"/> requests. Effects run in order.
/// </summary>
internal abstract record HandoffEffect
{
    private HandoffEffect()
    {
    }

    /// <summary>Send to the other side.</summary>
    public sealed record Send(NodeId To, HandoffMessage Message) : HandoffEffect;

    /// <summary>
    /// Source: release any previous snapshot. Once the partition refuses epochs before the handoff's, take a snapshot and call
    /// OnSnapshot.
    /// </summary>
    public sealed record TakeSnapshot(HandoffId Handoff, ulong Generation) : HandoffEffect;

    /// <summary>Source: read about this many bytes from the snapshot, starting after the key, then call OnRead.</summary>
    public sealed record Read(HandoffId Handoff, ulong Generation, BucketKey? After, int Bytes) : HandoffEffect;

    /// <summary>Source: release the snapshot.</summary>
    public sealed record ReleaseSnapshot(HandoffId Handoff) : HandoffEffect;

    /// <summary>
    /// Receiver: store a batch. The items are all of the source's keys after <paramref name="After"/> (null: from the start) up
    /// to the progress key (to the end, if complete). Merge them into the partition (Replica.OnStreamed), and merge an empty
    /// state into every other local key in that range. Then record the progress, and call OnStored when everything is durable.
    /// </summary>
    public sealed record Store(
        HandoffId Handoff, ulong Number, BucketKey? After, ImmutableArray<HandoffItem> Items, HandoffProgress Progress)
        : HandoffEffect
    {
        /// <summary>The events that the source is known to have seen.</summary>
        public VersionVector Seen => Progress.Seen ?? VersionVector.Empty;

        public IEnumerable<KeyState> States =>
            Items.Where(static item => item.Siblings is not null).Select(static item => new KeyState(item.Key, item.Siblings!));

        /// <summary>Whether the key is in the range that this batch covers.</summary>
        public bool Spans(BucketKey key) =>
            (After is not { } after || key > after) && (Progress.IsComplete || (Progress.After is { } last && key <= last));
    }

    /// <summary>
    /// Receiver: all data that the source had at its fence is durable on this node, which has therefore seen the same events.
    /// Call Replica.OnFilled when the streams of all sources have finished.
    /// </summary>
    public sealed record Filled(HandoffId Handoff, VersionVector Seen) : HandoffEffect;

    /// <summary>Call OnTimer with this number after the delay.</summary>
    public sealed record StartTimer(ulong Number, TimeSpan Delay) : HandoffEffect;
}

/// <summary>The durable progress of a stream at its receiver.</summary>
/// <param name="After">The last key stored; null before the first.</param>
/// <param name="IsComplete">Whether the last batch is stored.</param>
/// <param name="Seen">The events that the source had seen at the first snapshot; null before the first key.</param>
internal readonly record struct HandoffProgress(BucketKey? After, bool IsComplete, VersionVector? Seen);
