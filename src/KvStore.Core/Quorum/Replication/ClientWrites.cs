using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Replication;

/// <summary>
/// Applies client writes to the state of a key: decides which versions they supersede, assigns timestamps, enforces limits and
/// deduplicates retries. Owned by one <see cref="Replica"/>; not thread-safe.
/// </summary>
internal sealed class ClientWrites(ReplicaOptions options, RequestTable requests)
{
    private readonly RecentRequests _recent = new(requests);
    private readonly HybridClock _clock = new(HybridTimestamp.None);
    private readonly FastestClock _fastest = new();

    /// <summary>Returns the latest timestamp seen, or the time if that is later: a restart forgets the timestamps.</summary>
    public HybridTimestamp LatestTimestamp(ReplicaTime time)
    {
        DiscardWrongTimestamp(time);
        var now = HybridTimestamp.AtMilliseconds(time.WallMilliseconds);
        return now > _clock.Last ? now : _clock.Last;
    }

    /// <summary>Records the request ids of both states of a merge, and observes the incoming timestamps.</summary>
    public void Observe(SiblingSet held, SiblingSet arriving, ReplicaTime time)
    {
        _recent.Remember(held, arriving, time.Now);
        DiscardWrongTimestamp(time);
        if (SiblingView.Latest(arriving) is { Timestamp: var stamp } && stamp > _clock.Last
            && _clock.Observe(stamp, time.WallMilliseconds))
            _fastest.Observe(stamp, time.Now);
    }

    public Dot? RememberedDot(RequestId request) => _recent.TryFind(request, out var dot) ? dot : null;

    /// <summary>Clears the remembered requests, because their writes may not have been stored.</summary>
    public void ClearRecentRequests() => _recent.Clear();

    /// <inheritdoc cref="RecentRequests.Forget"/>
    public void ForgetRecentRequests(TimeSpan now) => _recent.Forget(now);

    /// <inheritdoc cref="RecentRequests.IntactFor"/>
    public TimeSpan RequestsIntactFor(TimeSpan now) => _recent.IntactFor(now);

    /// <summary>Forgets the requests that a discarded proposal had applied, so that their retries are applied again.</summary>
    public void OnDiscarded(Proposal proposal)
    {
        foreach (var call in proposal.Key.InFlight)
        {
            if (call.Write is { } write && call.Result.Incarnation == proposal.Incarnation
                && call.Result.Counter > proposal.MintedBefore)
                _recent.Remove(write.Request);
        }
    }

    /// <summary>
    /// Applies a write and outputs its dot (new, or from an earlier attempt) and the new state, or returns a refusal.
    /// </summary>
    public Refusal Apply(
        WriteRequest write, SiblingSet held, ReplicaIncarnation incarnation, SeenEvents seen, ReplicaTime time,
        out Dot dot, out SiblingSet after)
    {
        if (write.Restored is { Part: null } restored)
            return Restore(restored, held, incarnation, time, out dot, out after);
        after = held;
        if (write.EarlierDot is { } reported)
            _recent.Add(write.Request, reported, time.Now);
        if (IsRepeated(write.Request, held, out dot))
            return held.Context.Covers(dot) || seen.Covers(dot) ? Refusal.None : Refusal.HandedOff;
        if (time.Now > write.StartBy)
            return Refusal.Expired;
        if (write.VersionsRead is { } read)
        {
            // The read lacks values and members, so none of its versions may remain in the new state.
            Invariant.Check(write.IsOverwrite, "only an overwrite reads first");
            held = SiblingSet.Sync(held, read, seen);
        }

        if ((write.RefusesObjects || write.Mode != WriteMode.Overwrite)
            && ObjectView.HeadOf(held)?.IsDeadAt(time.ExpiryTime) == false)
            return time.IsExpiryUncertain(held) ? Refusal.NotReady : Refusal.WrongType;
        // An incremented key needs a second dot: for the sibling that sums its increments, or to keep its value beside a
        // concurrent write.
        Dot second = default;
        if (!incarnation.TryMint(out dot)
            || ((write.History.Added is not null || !held.IsPlain) && !incarnation.TryMint(out second)))
            return Refusal.NotReady;
        var refusal = Mint(write, dot, second, held, time, out after);
        if (refusal != Refusal.None)
            return refusal;
        _recent.Remember(held, after, time.Now);
        return Refusal.None;
    }

    /// <summary>
    /// Writes a restored key. As in a repair, the sibling limit does not apply. The write is not deduplicated, because a key may
    /// be restored, deleted and restored again.
    /// </summary>
    private Refusal Restore(
        RestoredKey key, SiblingSet held, ReplicaIncarnation incarnation, ReplicaTime time, out Dot dot, out SiblingSet after)
    {
        (dot, after) = (default, held);
        _recent.Remember(held, time.Now);
        DiscardWrongTimestamp(time);
        _clock.Observe(CausalContext.LatestOf(held), time.WallMilliseconds);
        for (var i = 0; i < key.Values.Length; i++)
        {
            if (!incarnation.TryMint(out dot))
                return Refusal.NotReady;
            var (bytes, expiresAt) = key.Values[i];
            after = ObjectWrites.Replace(
                after, held.Context, Sibling.OfValue(dot, bytes).With(key.RequestOf(i), NextStamp(time), expiresAt));
        }

        return Refusal.None;
    }

    private HybridTimestamp NextStamp(ReplicaTime time) =>
        _clock.Next(Math.Max(time.WallMilliseconds, _fastest.MillisecondsAt(time.Now)));

    /// <summary>
    /// After one write with a clock that was hours ahead, all writes of those hours would win every conflict. The majority's
    /// time keeps a clock that has fallen behind from discarding a right timestamp. This precedes every observation.
    /// </summary>
    private void DiscardWrongTimestamp(ReplicaTime time)
    {
        if (time.Majority.Reached is { } reached) _clock.DiscardIfAheadOf(Math.Max(time.WallMilliseconds, reached));
    }

    private bool IsRepeated(RequestId request, SiblingSet held, out Dot earlier)
    {
        if (SiblingView.FindRequest(held, request) is not { } sibling)
            return _recent.TryFind(request, out earlier);
        earlier = sibling.Dot;
        return true;
    }

    private Refusal Mint(WriteRequest write, Dot dot, Dot second, SiblingSet held, ReplicaTime time, out SiblingSet after)
    {
        after = held;
        var context = write.Context.Seen;
        if (ClaimsOwnFuture(context, dot))
            return Refusal.ContextFromFuture;
        DiscardWrongTimestamp(time);
        _clock.Observe(CausalContext.LatestOf(held), time.WallMilliseconds);
        _clock.Observe(write.Context.Latest, time.WallMilliseconds);
        var stamp = NextStamp(time);
        if (write.Members is { } members)
        {
            after = ObjectWrites.Write(held, members, write.ExpiresAt, new CellWrite(dot, stamp), write.RestoreMark);
            return Refusal.None;
        }

        if (write is { IsDelete: false, History.IsReplaced: false })
        {
            if (write.History.Added is null)
            {
                after = Touches.Apply(held, held.Context.With(dot), write.ExpiresAt, stamp, time.ExpiryTime);
                return Refusal.None;
            }

            if (new Counter(held).ExpiresAt != write.ExpiresAt)
                held = Touches.Apply(held, held.Context, write.ExpiresAt, stamp, time.ExpiryTime);
        }

        if (write.IsOverwrite)
            context = context.Join(held.Context);
        var version = new Sibling(dot, write.IsDelete ? default : write.Value, write.IsDelete)
        {
            Request = write.Request, Timestamp = stamp, ExpiresAt = write.IsDelete ? 0 : write.ExpiresAt,
        };
        var counter = write.History == ValueHistory.Replaced
            ? null
            : ObjectWrites.WriteCounter(held, version, write.History, second);
        after = counter ?? ObjectWrites.Put(held, context, version, second);
        return Limit(held, after, write.Value.Length);
    }

    /// <summary>
    /// Enforces the sibling and size limits. A write that shrinks the key's siblings is never refused, however large they remain.
    /// A single value is subject only to the listeners' limit.
    /// </summary>
    private Refusal Limit(SiblingSet held, SiblingSet after, int written)
    {
        if (after.Count == 1 && after.IsPlain && after.Siblings[0].Value.Length <= written)
            return Refusal.None;
        if (after.HeadCount > options.MaxSiblings && after.HeadCount > held.HeadCount)
            return Refusal.TooManySiblings;
        var isLarger = after.ValueBytes() > held.ValueBytes();
        return isLarger && after.ValueBytes() > Math.Max(options.MaxObjectBytes, written) ? Refusal.TooLarge : Refusal.None;
    }

    /// <summary>
    /// Whether a context covers dots that this node has not minted yet, which means that it comes from a rolled-back history.
    /// </summary>
    private static bool ClaimsOwnFuture(VersionVector context, Dot dot)
    {
        foreach (ref readonly var entry in context.Entries)
        {
            if (entry.Incarnation.Node == dot.Incarnation.Node && entry >= dot)
                return true;
        }

        return false;
    }
}
