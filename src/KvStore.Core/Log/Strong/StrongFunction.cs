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

    /// <summary>Whether an earlier attempt may be recorded at its first key.</summary>
    protected virtual bool IsRecorded => !IsRead;

    /// <summary>The lowest version that an attempt at another leader can have produced.</summary>
    protected virtual ulong EarliestVersion => 1;

    protected virtual long MaxWrittenBytes => BatchLimits.MaxWrittenBytes;

    /// <summary>Null unless it may be costly.</summary>
    public IMetered? Meter { get; init; }

    public virtual LogResult Run(BatchContext batch, in CallIdentity call)
    {
        if (batch.Agenda.HasReservations && Obstruction(batch.Keys.Reservations, names) is { } blocked) return blocked;
        var meter = call.MayHaveRun && Meter is { IsRepeat: false } ? null : Meter;
        if (meter?.TryBegin() == false) return LogResult.NotDone(CommandFailure.Contention);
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
        var (wanted, readBefore) = (names, batch.BytesRead);
        for (var evaluation = 1; ; evaluation++)
        {
            var keys = new StrongKey[wanted.Count];
            for (var i = 0; i < keys.Length; i++)
            {
                // Emptying a bucket may change its placement.
                if (batch.Ring.PartitionOf(new BucketKey(bucket, wanted[i])) != batch.Partition)
                    return LogResult.NotDone(CommandFailure.StaleRing);
                keys[i] = stored[wanted[i]];
                if (batch.BytesRead - readBefore > BatchLimits.MaxRead) return LogResult.NotDone(CommandFailure.OverBudget);
            }

            if (Postponement(batch, stored, keys) is { } postponed) return LogResult.Done(postponed);
            if (IsRecorded && keys[0].Replies.EarlierResult(call, EarliestVersion, batch.Rows) is { } earlier)
                return earlier.Answer is LogAnswer.Recorded(var entry) ? earlier with { Answer = AnswerOf(entry) } : earlier;

            foreach (var key in keys)
            {
                // The result that this transaction has reserved may build on the value.
                if (key.Value.IsExpiredAt(batch.Time.ExpiryTime) && !stored.IsReserved(key.Name)) key.Expire(batch);
            }

            var changes = new StrongValue?[keys.Length];
            if (TryDecide(batch, stored, keys, changes, evaluation) is not { } decision)
                return LogResult.NotDone(CommandFailure.OverBudget);
            if (decision.MissingKeys.IsEmpty) return Commit(batch, call, keys, changes, decision);
            wanted = [.. wanted, .. decision.MissingKeys.Select(static key => key.Key)];
            if (batch.Agenda.HasReservations && Obstruction(batch.Keys.Reservations, wanted) is { } blocked) return blocked;
        }
    }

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

    /// <summary>Returns the version below which a key's next one must not be.</summary>
    protected ulong FloorOf(BatchContext batch, in StrongValue value) =>
        Math.Max(PartitionFloorOf(batch, value), batch.Keys.RestoreFloorOf(bucket));

    /// <summary>Like <see cref="FloorOf"/>, but only for the versions that this partition may have issued.</summary>
    protected static ulong PartitionFloorOf(BatchContext batch, in StrongValue value) =>
        Math.Max(value.Version == 0 ? batch.Keys.Floor : 0, (ulong)batch.RewindFloor);

    private static Postponed? Postponement(BatchContext batch, StrongBucketKeys stored, StrongKey[] keys)
    {
        if (batch.Ring.IsMigrating && stored.Imported is var cursor
            && keys.Where(key => !key.HasRecord && !cursor.Covers(key.Name)).Select(key => key.Name).ToList() is [_, ..] missing)
            return new Postponed.UntilImported(stored.Rows.Bucket, missing);
        foreach (var key in keys)
        {
            if (batch.Time.Majority.IsExpiryUncertain(key.Value.ExpiresAt, batch.Time.WallMilliseconds)
                || batch.Time.Majority.IsExpiryUncertain(key.Value.Members?.Cells))
                return Postponed.UntilClocksAreKnown.Instance;
        }
        return null;
    }

    /// <summary>Returns null if the request reads or writes too much.</summary>
    private StrongDecision? TryDecide(
        BatchContext batch, StrongBucketKeys stored, StrongKey[] keys, StrongValue?[] changes, int evaluation)
    {
        PageReadBudget? budget = null;
        foreach (var key in keys) key.LargeCells?.Pages?.ReadBudget = budget ??= new PageReadBudget(BatchLimits.MaxRead);
        try
        {
            var (decision, written) = (Decide(batch, keys, changes, evaluation), 0L);
            for (var i = 0; i < keys.Length; i++)
            {
                if (changes[i] is not { } change) continue;
                if ((written += keys[i].BytesToWrite(change)) > MaxWrittenBytes) return null;
                changes[i] = keys[i].Detached(change);
            }
            stored.Pages.ThrowIfFailed();
            batch.Charge(written + decision.Reply.Length);
            return decision;
        }
        catch (CellsException unread)
        {
            stored.Pages.ThrowIfFailed();
            return unread.Problem == CellsProblem.OverBudget ? null : throw new RowsUnavailableException(RowsProblem.Damaged);
        }
        finally
        {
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
            keys[i].Set(change.Exists ? change : new StrongValue(change.Version, Exists: false));
            isChanged = true;
        }
        if (!isChanged && (IsRead || !(call.MayHaveRun || decision.Publishes) || !decision.IsRecordable))
            return LogResult.Done(decision.Answer);
        var first = keys[0];
        var version = Math.Max(first.Value.Version, 1);
        first.Set(first.Value);
        first.Replies.Record(call, version, decision.Reply, batch);
        return LogResult.Done(decision.Answer) with { Version = version };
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
