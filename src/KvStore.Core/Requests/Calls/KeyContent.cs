using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Calls;

/// <summary>
/// A key's content in a batch: one value or none. Commands see the latest sibling, and a write replaces all siblings.
/// A move or a copy writes the <see cref="Earlier"/> ones too.
/// </summary>
/// <param name="Exists">Whether there is a value.</param>
/// <param name="Bytes">The value.</param>
/// <param name="ExpiresAt">The expiry, in milliseconds since 1970 (UTC); 0 for never.</param>
internal readonly record struct KeyContent(bool Exists, ReadOnlyMemory<byte> Bytes, long ExpiresAt)
{
    /// <summary>
    /// The change token that conditional operations compare. It starts as a hash of the stored state, and is incremented by each
    /// command of the batch that changes the key.
    /// </summary>
    public ulong ChangeToken { get; init; }

    /// <summary>
    /// Whether a later, concurrent value has expired. Commands then see no value, but eviction and restores still do.
    /// </summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether a key without a value still stores one that has expired.</summary>
    public bool HasExpired { get; init; }

    /// <summary>Whether a change leaves the key without an expiry, even if its bucket has a default time to live.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>The members of a hash, list, set or sorted set (at least one); null for a string.</summary>
    public Members? Members { get; init; }

    /// <summary>A number that differs after the collection is replaced or rearranged; 0 if the batch has done so.</summary>
    public ulong CollectionId { get; init; }

    /// <summary>Whether the batch replaced the string, and by how much it incremented it.</summary>
    public ValueHistory History { get; init; } = ValueHistory.Replaced;

    /// <summary>The other visible siblings of a string; null if it has none.</summary>
    public EarlierSiblings? Earlier { get; init; }

    /// <summary>The siblings to write beside a new value. A change of only the expiry leaves the stored ones in place.</summary>
    public EarlierSiblings? EarlierToWrite => History.IsReplaced ? Earlier : null;

    /// <summary>The state that the value was read from; null once a command has changed the key.</summary>
    internal SiblingSet? Stored { get; init; }

    /// <summary>For a restore: all siblings to write, each with its own expiry.</summary>
    internal RestoredKey? Restored { get; init; }

    /// <summary>
    /// For a collection restored from <see cref="RestoredPart"/>s: identifies the restore, and whether more parts follow. It is
    /// stored in place of a request ID.
    /// </summary>
    internal RequestId RestoreMark { get; init; }

    public static KeyContent Of(SiblingSet state, ConflictPolicy policy, long wallMilliseconds) =>
        SiblingView.LatestShown(state, policy, wallMilliseconds, out var others) is { } shown
            ? new KeyContent(true, shown.Value, shown.ExpiresAt)
            {
                ChangeToken = ObjectView.StampOf(state),
                IsHidden = SiblingView.HasLatestExpired(state, wallMilliseconds),
                Stored = state,
                Earlier = others > 0 ? EarlierSiblings.Of(state, policy, wallMilliseconds) : null,
                Members = shown.Type == ObjectType.Bytes ? null : Members.Of(shown.Type, state.Cells),
                RestoreMark = shown.Type == ObjectType.Bytes ? default : shown.Request,
                CollectionId = shown.Type == ObjectType.Bytes ? 0 : shown.DecidedAt.Value,
                History = default,
            }
            : new KeyContent
            {
                ChangeToken = ObjectView.StampOf(state),
                HasExpired = SiblingView.HasExpiredValue(state, wallMilliseconds),
                History = ValueHistory.Replaced,
            };

    /// <summary>
    /// Returns the restore mark after a change. If a client modifies a partly restored collection, the mark is kept, so that the
    /// collection is still recognized as incomplete.
    /// </summary>
    internal RequestId MarkAfter(in KeyContent before) =>
        Restored is null && RestoredPart.IsUnfinished(before.RestoreMark) && Members is not null
        && Members.Origin == before.Members!.Origin
            ? before.RestoreMark
            : RestoreMark;
}

/// <summary>A command, as a function of its keys' content. It runs on the batch's content only.</summary>
internal interface IKeyFunction
{
    /// <summary>Whether it may store a value.</summary>
    bool MayStoreValue => true;

    /// <summary>Whether it is read-only. Its reply is then not cached, and a retry runs again.</summary>
    bool OnlyReads => false;

    /// <summary>Whether it replies for several commands, so that a longer reply is cached.</summary>
    bool IsSequence => false;

    /// <summary>Whether its result does not merge with a concurrent one, so that split-brain protection applies to it.</summary>
    bool NeedsMajority => false;

    /// <summary>Whether it may take milliseconds even on small keys, as a script does.</summary>
    bool MayRunLong => false;

    /// <summary>Whether a run on stale content is cheap and leaves no trace, so that it may precede the quorum read.</summary>
    bool MayRunBeforeRead => false;

    /// <summary>
    /// Whether its keys are read from every healthy primary, so that it also sees a change that no quorum has acknowledged.
    /// </summary>
    bool ReadsAllPrimaries => false;

    /// <summary>Whether the last run also needs the keys that it has not changed to be replicated.</summary>
    bool ReplicatesUnchangedKeys => false;

    /// <summary>Whether the last run has published messages, so that it must not run again even if it changed no key.</summary>
    bool Publishes => false;

    /// <summary>
    /// The keys that the last run used but was not given. That run is void. The next one gets them after the present keys.
    /// </summary>
    ImmutableArray<BucketKey> MissingKeys => [];

    ReservationRole Role => ReservationRole.Waits;

    /// <param name="found">The content of its keys, in the order of the call.</param>
    /// <param name="changes">Receives the new content; left null for keys that the command does not write.</param>
    /// <param name="time">The time, which is the same for the whole batch.</param>
    /// <returns>The encoded reply; never empty.</returns>
    ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time);
}
