using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>
/// A client's operation on strong keys of one bucket in one partition. This class does what all such operations share.
/// <para>Invariants: (1) all changes of a request are in one batch, with its reply, which is recorded at its first key; (2) an
/// expired value is deleted in the batch that first finds it so, and no client sees it afterwards; (3) a repeated request that
/// changes nothing is recorded too, so that a delayed earlier attempt cannot contradict its reply; (4) it neither reads
/// nor changes a key that another transaction has reserved.</para>
/// <para><c>StrongKeySpec</c> and <c>LogHistorySpec</c> check (1) to (3).</para>
/// </summary>
/// <param name="bucket">The bucket.</param>
/// <param name="names">The distinct keys.</param>
internal abstract class StrongFunction(BucketName bucket, IReadOnlyList<Key> names) : IRowFunction
{
    public BucketName Bucket => bucket;

    public IReadOnlyList<Key> Names => names;

    public abstract bool IsRead { get; }

    public virtual bool MayStoreValue => !IsRead;

    public virtual bool MayRunLong => false;

    public virtual ReservationRole Role => ReservationRole.Waits;

    /// <summary>Whether it only reads, and needs no more of a string than its length.</summary>
    protected virtual bool IgnoresValues => false;

    /// <summary>Whether an earlier attempt may be recorded at its first key.</summary>
    protected virtual bool IsRecorded => !IsRead;

    /// <summary>The lowest version that an attempt at another leader can have produced.</summary>
    protected virtual ulong EarliestVersion => 1;

    protected virtual long MaxWrittenBytes => BatchLimits.MaxWrittenBytes;

    /// <summary>Null unless it may be costly.</summary>
    public IMetered? Meter { get; init; }

    public virtual LogResult Run(BatchContext batch, in CallIdentity call)
    {
        // A transaction commits, and a client sees its part in another partition. A read here would miss the part that is still
        // reserved, and a write would be overwritten by it.
        var blocked = ObstructionIn(batch, names);
        if (blocked is not null) return blocked.Value;

        // A call that this leader has proposed before would end as unknown if it yielded, and only a repeat is started again.
        var meter = call.MayHaveRun && Meter is { IsRepeat: false } ? null : Meter;
        var mustYield = meter?.TryBegin() == false;
        if (mustYield) return LogResult.NotDone(CommandFailure.Contention);
        try
        {
            return Evaluate(batch, call);
        }
        finally
        {
            meter?.End();
        }
    }

    private LogResult Evaluate(BatchContext batch, in CallIdentity call)
    {
        if (batch.Keys.In(bucket) is not { } stored) return LogResult.NotDone(CommandFailure.StaleRing);

        // An attempt waits at a frozen node while its repetition is acknowledged. A flush then deletes the key together with the
        // record of the request, so this attempt would bring the key back.
        if (!IsRead && call.Predates(stored.Rows.Bucket)) return LogResult.NotDone(CommandFailure.StaleRing);

        var wanted = names;
        var readBefore = batch.BytesRead;
        for (var evaluation = 1; ; evaluation++)
        {
            var keys = new StrongKey[wanted.Count];
            for (var i = 0; i < keys.Length; i++)
            {
                // The bucket is emptied with another placement after the request was routed. A write here would be acknowledged
                // in a partition in which no later read looks for the key.
                if (batch.Ring.PartitionOf(new BucketKey(bucket, wanted[i])) != batch.Partition)
                    return LogResult.NotDone(CommandFailure.StaleRing);
                keys[i] = stored[wanted[i]];
                if (!IgnoresValues) keys[i].ReadString(batch);
                if (batch.BytesRead - readBefore > BatchLimits.MaxRead) return LogResult.NotDone(CommandFailure.OverBudget);
            }

            if (HasUncertainExpiry(batch, keys)) return LogResult.Done(Postponed.Instance);

            // A leader gets an increment chosen, and fails before it replies. The sender's retry would apply it again.
            if (IsRecorded && keys[0].Replies.EarlierResult(call, EarliestVersion, batch.Rows) is { } earlier)
                return earlier.Answer is LogAnswer.Recorded(var entry) ? earlier with { Answer = AnswerOf(entry) } : earlier;

            // The bucket has been counted as empty, and the next ring recreates it. That would delete this write.
            if (!IsRead && batch.Ring.Pauses(bucket)) return LogResult.NotDone(CommandFailure.StaleRing);

            ExpireValues(batch, stored, keys);
            var changes = new StrongValue?[keys.Length];
            var decided = TryDecide(batch, stored, keys, changes, evaluation);
            if (decided is not { } decision) return LogResult.NotDone(CommandFailure.OverBudget);

            // A script that has used keys which were not loaded has run without their values. Its changes are discarded.
            if (decision.MissingKeys.IsEmpty) return Commit(batch, call, keys, changes, decision);
            wanted = [.. wanted, .. decision.MissingKeys.Select(static key => key.Key)];

            // The first check has seen only the declared keys, and a transaction may have reserved one of the others.
            var blocked = ObstructionIn(batch, wanted);
            if (blocked is not null) return blocked.Value;
        }
    }

    /// <summary>
    /// Deletes the expired values, even for a read. If it only hid them, a later leader with a slower clock could return a value
    /// that a client has seen missing.
    /// </summary>
    private static void ExpireValues(BatchContext batch, StrongBucketKeys stored, StrongKey[] keys)
    {
        foreach (var key in keys)
        {
            if (!key.Value.IsExpiredAt(batch.Time.ExpiryTime)) continue;

            // A transaction reserves a change of a large object, and then reads the key in another step. The reservation has only
            // the changed members, so its commit would lose the others if the value expired now.
            if (stored.IsReserved(key.Name)) continue;
            key.Expire(batch);
        }
    }

    private LogResult? ObstructionIn(BatchContext batch, IReadOnlyList<Key> keys) =>
        batch.Agenda.HasReservations ? Obstruction(batch.Keys.Reservations, keys) : null;

    /// <summary>Returns the result of a call that may not use these keys now, or null if it may.</summary>
    protected virtual LogResult? Obstruction(ReservationIndex reserved, IReadOnlyList<Key> keys)
    {
        for (var i = 0; i < keys.Count; i++)
        {
            if (reserved.IsReserved(bucket, keys[i])) return reserved.Await(bucket, keys);
        }
        return null;
    }

    protected static StrongDecision DecisionOf(
        StrongFunction other, BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation) =>
        other.Decide(batch, keys, changes, evaluation);

    /// <summary>Computes the reply and the changes.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="keys">The keys, none of them expired unless it is reserved. It must not change them.</param>
    /// <param name="changes">Receives the new values, with their versions; left null for keys that do not change.</param>
    /// <param name="evaluation">1 at first; increases each time that the decision has named missing keys.</param>
    protected abstract StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation);

    /// <summary>Returns the answer to a request that an earlier attempt has applied.</summary>
    protected virtual LogAnswer AnswerOf(RecordedReply recorded) => new LogAnswer.Encoded(recorded.Reply);

    /// <summary>Returns the version below which a key's next one must not be. Only a write may call it.</summary>
    protected ulong FloorOf(BatchContext batch, in StrongValue value) =>
        Math.Max(PartitionFloorOf(batch, value), batch.Keys.EnsureFloorOf(bucket));

    /// <summary>
    /// Like <see cref="FloorOf"/>, but only for the versions that this partition may have issued. A client reads version 5, and
    /// the key is then deleted and forgotten, or a rewind loses that write. If the key reached version 5 again, the client's
    /// compare-and-set would replace a value that it has never seen.
    /// </summary>
    protected static ulong PartitionFloorOf(BatchContext batch, in StrongValue value) =>
        Math.Max(value.Version == 0 ? batch.Keys.Floor : 0, (ulong)batch.RewindFloor);

    private static bool HasUncertainExpiry(BatchContext batch, StrongKey[] keys)
    {
        foreach (var key in keys)
        {
            // This node has just started, and its clock may be fast. Expiring the value could destroy a live one, and changing it
            // could acknowledge a write that expires at once.
            if (batch.Time.Majority.IsExpiryUncertain(key.Value.ExpiresAt, batch.Time.WallMilliseconds)
                || batch.Time.Majority.IsExpiryUncertain(key.Value.Members?.Cells))
                return true;
        }
        return false;
    }

    /// <summary>Returns null if the request reads or writes too much.</summary>
    private StrongDecision? TryDecide(
        BatchContext batch, StrongBucketKeys stored, StrongKey[] keys, StrongValue?[] changes, int evaluation)
    {
        PageReadBudget? budget = null;
        foreach (var key in keys)
        {
            if (key.LargeCells?.Pages is not { } pages) continue;
            budget ??= new PageReadBudget(BatchLimits.MaxRead);
            pages.ReadBudget = budget;
        }
        try
        {
            var decision = Decide(batch, keys, changes, evaluation);
            var written = 0L;
            for (var i = 0; i < keys.Length; i++)
            {
                if (changes[i] is not { } change) continue;
                written += keys[i].BytesToWrite(change);
                if (written > MaxWrittenBytes) return null;
                changes[i] = keys[i].Detached(change);
            }

            // A page could not be read, and the command has gone on without it. Its reply and its changes would be wrong.
            stored.Pages.ThrowIfFailed();
            batch.Charge(written + decision.Reply.Length);
            return decision;
        }
        catch (CellsException unread)
        {
            // A page that is merely not cached must make the batch run again on a reader, and not count as damage.
            stored.Pages.ThrowIfFailed();
            if (unread.Problem == CellsProblem.OverBudget) return null;

            // A page is missing or malformed. If the request were only refused, no copy would ever repair the object.
            throw new RowsUnavailableException(RowsProblem.Damaged);
        }
        finally
        {
            // The batch reads these pages again when it writes them, where a spent budget would fail all its calls.
            foreach (var key in keys) key.LargeCells?.Pages?.ReadBudget = null;
        }
    }

    protected virtual LogResult Commit(
        BatchContext batch, in CallIdentity call, StrongKey[] keys, StrongValue?[] changes, StrongDecision decision)
    {
        var isChanged = false;
        for (var i = 0; i < keys.Length; i++)
        {
            if (changes[i] is not { } change) continue;
            Invariant.Check(
                !batch.Agenda.HasReservations || !batch.Keys.Reservations.IsReserved(bucket, keys[i].Name),
                "only its transaction changes a reserved key");
            keys[i].Set(change.Exists ? change : new StrongValue(change.Version, Exists: false));
            isChanged = true;
        }
        if (!isChanged && !IsRecordedUnchanged(call, decision)) return LogResult.Done(decision.Answer);

        // Version 0 would say that nothing is recorded, and a failure after the proposal would be reported as not done.
        var first = keys[0];
        var version = Math.Max(first.Value.Version, 1);

        // The first key may be unchanged, and only the record of a key that is set is written.
        first.Set(first.Value);
        first.Replies.Record(call, version, decision.Reply, batch);
        return LogResult.Done(decision.Answer) with { Version = version };
    }

    /// <summary>Whether a request that has changed nothing must be recorded anyway.</summary>
    private bool IsRecordedUnchanged(in CallIdentity call, in StrongDecision decision)
    {
        if (IsRead || !decision.IsRecordable) return false;

        // The retry of a pop finds the list empty. Another client pushes, and the delayed first attempt arrives. It would remove
        // an element that nobody receives.
        if (call.MayHaveRun) return true;

        // A script only publishes, and its leader fails before it replies. The retry would deliver its messages again.
        return decision.Publishes;
    }
}

/// <param name="Answer">The answer to the requester.</param>
/// <param name="Reply">The encoded reply that is recorded for repetitions.</param>
internal readonly record struct StrongDecision(LogAnswer Answer, ReadOnlyMemory<byte> Reply)
{
    /// <summary>Whether the answer can be rebuilt from the record even if the request changed nothing.</summary>
    public bool IsRecordable { get; init; } = true;

    /// <summary>Whether the commands, as a transaction's part, have not run. The reply says why.</summary>
    public bool RejectsPart { get; init; }

    /// <inheritdoc cref="IKeyFunction.Publishes"/>
    public bool Publishes { get; init; }

    /// <inheritdoc cref="IKeyFunction.MissingKeys"/>
    public ImmutableArray<BucketKey> MissingKeys { get; init; } = [];

    public static StrongDecision Of(ReadOnlyMemory<byte> reply) => new(new LogAnswer.Encoded(reply), reply);
}
