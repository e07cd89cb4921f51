using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>
/// The versions of one key that a reader has seen. A read returns it, and a write based on that read passes it back. Clients
/// carry it as an opaque signed token (<see cref="CausalContextCodec"/>).
/// </summary>
/// <param name="Seen">The clock of the state that was read. It covers every version, visible or not.</param>
/// <param name="Latest">The latest timestamp among them, so that an <c>lww</c> write based on them is later.</param>
internal sealed record CausalContext(VersionVector Seen, HybridTimestamp Latest)
{
    /// <summary>The empty context. A write with it becomes a sibling of any existing version.</summary>
    public static readonly CausalContext None = new(VersionVector.Empty, HybridTimestamp.None);

    /// <summary>Returns the context of a reader that has seen this state.</summary>
    public static CausalContext Of(SiblingSet set) => set.IsEmpty ? None : new CausalContext(set.Context, LatestOf(set));

    /// <summary>
    /// Returns the context of a client that has seen this state at a time. Each expiry counts as an event after the latest write,
    /// so a condition on the context fails once a value that the client has seen has expired.
    /// </summary>
    public static CausalContext At(SiblingSet set, long wallMilliseconds)
    {
        var context = Of(set);
        var expired = (ulong)SiblingView.CountExpired(set, wallMilliseconds);
        return expired == 0 ? context : context with { Latest = new HybridTimestamp(context.Latest.Value + expired) };
    }

    /// <summary>
    /// Returns the context of the holder of this one, after its write has left a state. A version vector cannot cover that write
    /// without the earlier ones, so it stays the same if another value remains, which the next write would otherwise discard.
    /// </summary>
    /// <param name="written">The dot of the write.</param>
    /// <param name="state">The state after it.</param>
    /// <param name="policy">The bucket's conflict policy.</param>
    /// <param name="wallMilliseconds">The time.</param>
    public CausalContext AfterWrite(Dot? written, SiblingSet state, ConflictPolicy policy, long wallMilliseconds)
    {
        // A write that was sent again can have a second dot, under which it is shown.
        var own = written is { } dot ? state.Find(dot) : null;
        var request = own?.Request ?? default;
        if (!SiblingView.Shown(state, policy, wallMilliseconds).All(IsOwn)) return this;

        // The writer has not seen its own value expire, so a condition on its context must not revive that value.
        var hasExpired = own is { IsTombstone: false } && own.IsDeadAt(wallMilliseconds);
        return hasExpired ? Of(state) : At(state, wallMilliseconds);

        bool IsOwn(Sibling version) => version.Dot == written || (!request.IsNone && version.Request == request);
    }

    /// <summary>The <see cref="Latest"/> of a state's context.</summary>
    public static HybridTimestamp LatestOf(SiblingSet set) => SiblingView.Latest(set)?.Timestamp ?? HybridTimestamp.None;
}
