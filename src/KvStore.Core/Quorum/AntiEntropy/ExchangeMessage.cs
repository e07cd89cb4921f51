using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.AntiEntropy;

/// <summary>A key and the hash of its state, as an exchange compares them.</summary>
internal readonly record struct KeyHash(BucketKey Key, ulong Hash);

/// <summary>A key and its state, as an exchange carries them.</summary>
internal readonly record struct KeyState(BucketKey Key, SiblingSet Set);

/// <summary>The events that a replica reports as seen at the start of an exchange.</summary>
/// <param name="Origins">Incarnations for which it stores everything minted up to these counters (Replica.Origins).</param>
/// <param name="Watermarks">Incarnations for which its own exchanges have shown it every event up to these counters.</param>
internal sealed record SeenClaim(VersionVector Origins, VersionVector Watermarks)
{
    /// <summary>The claim that raises no watermark.</summary>
    public static readonly SeenClaim None = new(VersionVector.Empty, VersionVector.Empty);
}

/// <summary>
/// A message between the two sides of an exchange. The initiator sends one request at a time, and the responder replies. A reply
/// repeats the step number of its request, so duplicate and late messages can be ignored. A closed set.
/// </summary>
internal abstract record ExchangeMessage
{
    private ExchangeMessage()
    {
    }

    /// <summary>The number of the initiator's request, counted from 1. A reply repeats it.</summary>
    public int Step { get; init; }

    /// <summary>
    /// The responder's identifier, which the initiator repeats; 0 in <c>Open</c>. Without it, a duplicate <c>Open</c> that
    /// reaches a later process of the peer could draw that process into an exchange that never compared its tree.
    /// </summary>
    public ulong Responder { get; init; }

    /// <summary>Initiator: starts the exchange. The seen claim was read before any comparison.</summary>
    public sealed record Open(RingEpoch Epoch, int Depth, ulong Root, SeenClaim SeenClaim) : ExchangeMessage
    {
        /// <summary>Whether it fills a new primary, so that an incomplete replica must decline.</summary>
        public bool IsFill { get; init; }
    }

    /// <summary>Responder: accepts the exchange. The seen claim was read before the root.</summary>
    public sealed record Opened(int Depth, ulong Root, SeenClaim SeenClaim) : ExchangeMessage;

    /// <summary>Responder: declines the exchange. <paramref name="Fence"/> is the oldest epoch that it accepts.</summary>
    public sealed record Declined(ExchangeEnd Reason, RingEpoch Fence) : ExchangeMessage;

    /// <summary>Initiator: requests the sums of the children of these tree nodes.</summary>
    public sealed record GetSums(int Level, IReadOnlyList<int> Parents) : ExchangeMessage;

    /// <summary>Responder: <see cref="HashTree.Fanout"/> sums for each requested tree node, in request order.</summary>
    public sealed record Sums(int Level, IReadOnlyList<int> Parents, IReadOnlyList<ulong> Children) : ExchangeMessage;

    /// <summary>
    /// Initiator: requests the keys that differ in these leaves, within a range in which the initiator has at most one page of
    /// keys. It describes its own keys by one mark each (<see cref="HashTree.MarkOf"/>).
    /// </summary>
    /// <param name="Level">The tree level of the leaves.</param>
    /// <param name="Leaves">The positions of the leaves in that level.</param>
    /// <param name="Range">The range of keys to compare.</param>
    /// <param name="Most">The maximum number of keys that the responder examines; at least 1.</param>
    /// <param name="Marks">The initiator's marks, in key order.</param>
    public sealed record GetKeys(int Level, IReadOnlyList<int> Leaves, KeyRange Range, int Most, IReadOnlyList<ulong> Marks)
        : ExchangeMessage;

    /// <summary>Responder: the differences between its own keys and the initiator's marks.</summary>
    /// <param name="Entries">The keys that the initiator lacks or has in another state.</param>
    /// <param name="Missing">The indexes of the marks that match no key of the responder. Meaningless for keys after
    /// <paramref name="Through"/>.</param>
    /// <param name="Through">The last key examined if a limit was reached; null if the whole range was examined.</param>
    public sealed record Listed(IReadOnlyList<KeyHash> Entries, IReadOnlyList<int> Missing, BucketKey? Through) : ExchangeMessage;

    /// <summary>Initiator: states for the responder to merge.</summary>
    public sealed record Push(IReadOnlyList<KeyState> States) : ExchangeMessage;

    /// <summary>
    /// Responder: the pushed states are merged and stored. Lists each resulting state that differs from the pushed one. A state
    /// is empty if the responder had already seen all of it and has since reaped the key.
    /// </summary>
    /// <param name="Differing">The responder's states that differ from the pushed ones.</param>
    /// <param name="Rest">Further keys that differ but did not fit into the message. The initiator pulls them.</param>
    public sealed record Pushed(IReadOnlyList<KeyState> Differing, IReadOnlyList<BucketKey> Rest) : ExchangeMessage;

    /// <summary>Initiator: requests the states of these keys.</summary>
    public sealed record Pull(IReadOnlyList<BucketKey> Keys) : ExchangeMessage;

    /// <summary>Responder: the requested states. Keys that no longer exist are omitted.</summary>
    /// <param name="States">At least one state, if any exists.</param>
    /// <param name="Rest">The keys whose states did not fit into the message. The initiator pulls them again.</param>
    public sealed record Pulled(IReadOnlyList<KeyState> States, IReadOnlyList<BucketKey> Rest) : ExchangeMessage;

    /// <summary>Responder: requested data could not be read or stored, so the exchange cannot complete.</summary>
    public sealed record Failed : ExchangeMessage;

    /// <summary>Initiator: all keys were compared and all differences were transferred.</summary>
    public sealed record Complete : ExchangeMessage;
}

/// <summary>The outcome of an exchange.</summary>
internal enum ExchangeEnd : byte
{
    /// <summary>Each side has seen every event in the other's seen claim.</summary>
    Complete = 0,

    /// <summary>The peer has reached its limit of concurrent exchanges.</summary>
    Busy = 1,

    /// <summary>A tree is being rebuilt, or the source of a fill is incomplete.</summary>
    TreeIncomplete = 2,

    /// <summary>One side knows a newer ring.</summary>
    StaleEpoch = 3,

    /// <summary>The peer did not reply in time.</summary>
    Timeout = 4,

    /// <summary>Some key could not be read or stored.</summary>
    Failed = 5,
}
