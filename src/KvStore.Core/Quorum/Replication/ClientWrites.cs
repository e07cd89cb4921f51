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
/// <para>Invariant: a request that is stored or remembered gets no second dot. <c>ReplicaSpec</c> checks this for one replica,
/// and <c>TermSimulationSpec</c> across leaders.</para>
/// </summary>
internal sealed class ClientWrites(ReplicaOptions options, RequestTable requests)
{
    private readonly RecentRequests _recent = new(requests);
    private readonly HybridClock _clock = new(HybridTimestamp.None);

    /// <summary>
    /// Returns the latest timestamp seen, or the latest time that a leader can have used: a restart forgets the timestamps, and
    /// a leader's last write may have reached none of the voters.
    /// </summary>
    public HybridTimestamp LatestTimestamp(ReplicaTime time)
    {
        DiscardWrongTimestamp(time);
        var now = HybridTimestamp.AtMilliseconds(time.Majority.PromiseTime(time.WallMilliseconds));
        return now > _clock.Last ? now : _clock.Last;
    }

    /// <summary>Gives all further writes a later timestamp, unless this one is too far ahead.</summary>
    public void Follow(HybridTimestamp stamp, ReplicaTime time)
    {
        DiscardWrongTimestamp(time);
        _clock.Observe(stamp, time.WallMilliseconds);
    }

    /// <summary>Records the request ids of both states of a merge, and observes the incoming timestamps.</summary>
    public void Observe(SiblingSet held, SiblingSet arriving, ReplicaTime time)
    {
        // After a restart, a request id exists only in its stored version. If this merge supersedes that version and the id is
        // not remembered, a retry is applied again.
        _recent.Remember(held, arriving, time.Now);
        Follow(CausalContext.LatestOf(arriving), time);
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
            if (call.Write is not { } write)
                continue;

            // A retry may share the proposal, with the dot of its stored first attempt. If that id were forgotten too, a further
            // retry could be applied again.
            var isMintedByProposal =
                call.Result.Incarnation == proposal.Incarnation && call.Result.Counter > proposal.MintedBefore;
            if (isMintedByProposal)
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

        // The search has found an earlier attempt at another primary, where a later write may have superseded it. This replica
        // would not recognize the request by any version.
        if (write.EarlierDot is { } reported)
            _recent.Add(write.Request, reported, time.Now);

        // A SET is stored, its reply is lost, and another client deletes the key. With a new dot, the retry would undo that.
        if (IsRepeated(write.Request, held, out dot))
        {
            // A fallback has delivered its copy and dropped it. Acknowledging the retry would count a copy that does not exist.
            var isReflectedHere = held.Context.Covers(dot) || seen.Covers(dot);
            return isReflectedHere ? Refusal.None : Refusal.HandedOff;
        }

        // This node was paused with the write in its queue. The client has since written a newer value through another node,
        // which this write would replace.
        if (time.Now > write.StartBy)
            return Refusal.Expired;

        // This replica was down, and lacks an acknowledged value. Unless the overwrite supersedes what the other primaries have
        // reported, a delete becomes that value's sibling, and the value returns. Any other write would discard increments.
        var known = write.VersionsRead is { } read ? SiblingSet.Sync(held, read, seen) : held;
        if (write.IsOverwrite)
            held = known;
        else if (write.ObjectsRead is { } objects)
            held = SiblingSet.Sync(held, objects, seen);

        // A put with a context is meant to replace strings. On a hash, it would delete all fields, even those that its client has
        // never seen.
        var refusesObjects = write.RefusesObjects || write.Mode != WriteMode.Overwrite;
        if (refusesObjects && ObjectView.HeadOf(known)?.IsDeadAt(time.ExpiryTime) == false)
        {
            // Until the other primaries' clocks are known, the object may in fact have expired, so the refusal is not final.
            return time.IsExpiryUncertain(known) ? Refusal.NotReady : Refusal.WrongType;
        }

        // The read lacks the pages of a large object. Any cells that remain here are replaced, hidden or expired.
        if (write.VersionsRead is not null && !write.IsOverwrite)
            held = held.With(CellMap.None);

        // A counter beyond the durable lease would be issued again after a restart, and the other replicas would discard the
        // second write as already seen.
        var hasDot = incarnation.TryMint(out dot);
        if (!hasDot)
            return Refusal.NotReady;

        // An incremented key needs a second dot: for the sibling that sums its increments, or to keep its value beside a
        // concurrent write.
        Dot second = default;
        if (write.History.Added is not null || !held.IsPlain)
        {
            var hasSecondDot = incarnation.TryMint(out second);
            if (!hasSecondDot)
                return Refusal.NotReady;
        }

        var earlier = write.Earlier is null ? [] : MintEarlier(write.Earlier, held, incarnation, time);
        if (earlier is null)
            return Refusal.NotReady;

        var refusal = Mint(write, dot, second, held, time, out after);
        if (refusal != Refusal.None)
            return refusal;

        // These siblings existed under another key, so the limits do not apply. They supersede nothing.
        foreach (var sibling in earlier)
            after = ObjectWrites.Replace(after, VersionVector.Empty, sibling);

        // The superseded versions take their request ids with them. Their retries would otherwise replace this write.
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
        dot = default;
        after = held;
        _recent.Remember(held, time.Now);
        Follow(CausalContext.LatestOf(held), time);
        for (var i = 0; i < key.Values.Length; i++)
        {
            var hasDot = incarnation.TryMint(out dot);
            if (!hasDot)
                return Refusal.NotReady;
            var (bytes, expiresAt) = key.Values[i];
            var stamp = NextStamp(time);
            var version = Sibling.OfValue(dot, bytes).With(key.RequestOf(i), stamp, expiresAt);

            // Each value supersedes only what was held before. With the clock of the growing state, only the last would remain.
            after = ObjectWrites.Replace(after, held.Context, version);
        }

        return Refusal.None;
    }

    /// <summary>
    /// Returns the versions of moved siblings, or null if there are too few dots. They must get their timestamps before the
    /// write's own value does, so that it remains the latest.
    /// </summary>
    private Sibling[]? MintEarlier(EarlierSiblings earlier, SiblingSet held, ReplicaIncarnation incarnation, ReplicaTime time)
    {
        Follow(CausalContext.LatestOf(held), time);
        var versions = new Sibling[earlier.Values.Length];
        for (var i = 0; i < versions.Length; i++)
        {
            var hasDot = incarnation.TryMint(out var dot);
            if (!hasDot)
                return null;
            var (bytes, expiresAt) = earlier.Values[i];
            versions[i] = Sibling.OfValue(dot, bytes).With(Counter.MarkOf(dot, bytes.Span), NextStamp(time), expiresAt);
        }

        return versions;
    }

    private HybridTimestamp NextStamp(ReplicaTime time) => _clock.Next(time.Majority.WriteTime(time.WallMilliseconds));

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

        // This node's data was rolled back, and a client has kept a context from before. In the key's clock, it would cover dots
        // that are yet to be minted, and the writes that get them would count as already superseded.
        if (ClaimsOwnFuture(context, dot))
            return Refusal.ContextFromFuture;

        // The previous writer's clock was ahead. With an earlier timestamp, this write would lose to a version that it follows,
        // wherever the two remain siblings.
        Follow(CausalContext.LatestOf(held), time);
        Follow(write.Context.Latest, time);
        var stamp = NextStamp(time);
        if (write.Members is { } members)
        {
            after = ObjectWrites.Write(
                held, members, write.ExpiresAt, new CellWrite(dot, stamp), write.RestoreMark, write.IsExpiryProvisional);
            return Refusal.None;
        }

        if (write is { IsDelete: false, History.IsReplaced: false })
        {
            // Only the expiry has changed, so the value keeps its dot. As a new version, it would survive a concurrent update or
            // delete that has seen it.
            if (write.History.Added is null)
            {
                after = Touches.Apply(held, held.Context.With(dot), write.ExpiresAt, stamp, time.ExpiryTime);
                return Refusal.None;
            }

            if (new Counter(held).ExpiresAt != write.ExpiresAt)
                held = Touches.Apply(held, held.Context, write.ExpiresAt, stamp, time.ExpiryTime);
        }

        // Any other write supersedes only what its client has seen. It would otherwise discard a concurrent write unseen.
        if (write.IsOverwrite)
            context = context.Join(held.Context);

        // In an lww bucket, only a delete with a context is no overwrite. With a new timestamp, it would hide unseen writes.
        if (!write.IsOverwrite && write.Policy == ConflictPolicy.LastWriterWins)
            stamp = write.Context.Latest;
        var value = write.IsDelete ? default : write.Value;
        var request = write.Request.IsNone ? Counter.MarkOf(dot, value.Span) : write.Request;
        var version = new Sibling(dot, value, write.IsDelete)
        {
            Request = request, Timestamp = stamp, ExpiresAt = write.IsDelete ? 0 : write.ExpiresAt,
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

        // Merges ignore the limits, so a key can exceed them after a network partition. If writes that do not grow it were
        // refused too, a client could not reduce it step by step.
        if (after.HeadCount > options.MaxSiblings && after.HeadCount > held.HeadCount)
            return Refusal.TooManySiblings;
        var addsBytes = after.ValueBytes() > held.ValueBytes();
        if (addsBytes && after.ValueBytes() > Math.Max(options.MaxObjectBytes, written))
            return Refusal.TooLarge;
        return Refusal.None;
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
