using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.SloppyCommit;

/// <summary>
/// Runs a step of a sloppy commit in a leader's batch. Nodes of release 0.4.0 send such steps, and so does recovery. Its first
/// key is a record, and the keys of the part follow. Owned by one call.
/// <para>Invariants: (1) a decision is written only if there is none; (2) the deciding part's changes and the commit are written
/// atomically, as are a reserved part's changes and the end of its reservation; (3) they are repaired atomically too.</para>
/// </summary>
/// <param name="step">The step.</param>
/// <param name="routedBy">The key by which the step was routed.</param>
/// <param name="bucket">That key's bucket.</param>
/// <param name="parse">Parses the part's commands.</param>
internal sealed class SloppyStep(TransactionStep step, BucketKey routedBy, BucketDefinition bucket, ParsePart parse)
    : IKeyFunction
{
    /// <summary>The part, once it has been parsed.</summary>
    public IPartFunction? Part { get; private set; } =
        step.HasPart ? parse(step.Commands, committed: null) : null;

    /// <summary>Whether the last run has applied the changes of <see cref="Part"/>.</summary>
    public bool HasAppliedPart { get; private set; }

    /// <summary>The keys with which the step is first queued; empty if its commands are invalid.</summary>
    public ImmutableArray<BucketKey> Keys => step.Kind switch
    {
        _ when step.HasPart && Part is null => [],
        StepKind.Decide or StepKind.DecideReserved or StepKind.Resolve or StepKind.Forget =>
            [TransactionKeys.DecisionOf(step.Transaction), .. Part?.Keys ?? []],
        _ => [TransactionKeys.ReservationOf(routedBy), .. Part?.Keys ?? []],
    };

    /// <summary>A committed part must run even if the disk is full, or its keys would stay reserved.</summary>
    public bool MayStoreValue => step.HasPart && Part!.MayStoreValue;

    /// <summary>The commands of a commit are known only once it has read its reservation.</summary>
    public bool MayRunLong => Part?.MayRunLong ?? step.Kind == StepKind.Commit;

    /// <summary>Recovery must not repeat a commit, or contradict a decision, that has reached only one primary.</summary>
    public bool ReadsAllPrimaries => step.Kind is StepKind.Inspect or StepKind.Resolve;

    public bool ReplicatesUnchangedKeys { get; private set; }

    public ImmutableArray<BucketKey> MissingKeys { get; private set; } = [];

    public ReservationRole Role => step.Kind switch
    {
        StepKind.Decide => ReservationRole.Waits,
        StepKind.Reserve => ReservationRole.Reserves,
        StepKind.TryReserve => ReservationRole.Tries,
        _ => ReservationRole.Settles,
    };

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        MissingKeys = [];
        HasAppliedPart = false;
        ReplicatesUnchangedKeys = false;
        switch (step.Kind)
        {
            case StepKind.Reserve or StepKind.TryReserve:
                return Reserve(found, changes, time);
            case StepKind.Decide or StepKind.DecideReserved or StepKind.Resolve when found[0].Exists:
                var decision = DecisionRecord.In(found[0]);
                if (step.Kind == StepKind.Resolve) Repair(decision.ChangedKeys, found);
                return StepResult.Encode(decision.Outcome);
            case StepKind.Decide or StepKind.DecideReserved:
                return Decide(found, changes, time);
            case StepKind.Resolve:
                changes[0] = DecisionRecord.Abort.ContentAt(time);
                return StepResult.Encode(StepOutcome.Aborted);
            case StepKind.Commit or StepKind.Abort or StepKind.Inspect:
                return Settle(found, changes, time);
            case StepKind.Forget when found[0].Exists:
                changes[0] = new KeyContent(Exists: false, default, ExpiresAt: 0);
                break;
        }

        return StepResult.Encode(StepOutcome.Released);
    }

    /// <summary>Runs the part and discards its changes, so that a part that cannot run is found before the commit.</summary>
    private byte[] Reserve(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var (reply, written, changed) = (RunPart(found, changes, time), 0L, ChangedKeys(changes));
        for (var i = 1; i < changes.Length; i++)
        {
            if (changes[i] is not { } after) continue;
            written += Part!.Keys[i - 1].Key.Length
                + (after.Members?.BytesToWriteOn(found[i].Stored?.Cells ?? CellMap.None) ?? after.Bytes.Length);
            changes[i] = null;
        }

        if (!Part!.IsApplied) return StepResult.Encode(StepOutcome.Rejected, reply);
        if (written + Key.MaxLength > BatchLimits.MaxWrittenBytes) return StepResult.Encode(StepOutcome.OverBudget);
        var reservation = new Reservation(
            step.Transaction, bucket.Name, bucket.CreatedAt, step.Decider, [.. Part.Keys.Select(key => key.Key)],
            Part.Pin(step.Commands, found[1..]));
        changes[0] = Reservation.ContentOf([reservation with { Time = Part.Time, ChangedKeys = changed }]);
        return StepResult.Encode(StepOutcome.Reserved);
    }

    private byte[] Decide(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var reply = RunPart(found, changes, time);
        if (!Part!.IsApplied) return StepResult.Encode(StepOutcome.Rejected, reply);
        (changes[0], HasAppliedPart) = (new DecisionRecord(StepOutcome.Committed, ChangedKeys(changes)).ContentAt(time), true);
        return StepResult.Encode(StepOutcome.Committed, reply);
    }

    private byte[] Settle(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var held = Reservation.In(found[0], bucket);
        if (held.Find(other => other.Transaction == step.Transaction) is not { } reservation)
        {
            // The part's keys are read only now, so that they cannot keep a reservation from ending.
            if (step.Kind == StepKind.Inspect && Repair(step.ChangedKeys, found)) changes[0] = Reservation.ContentOf(held);
            return StepResult.Encode(StepOutcome.Released);
        }

        if (step.Kind == StepKind.Inspect) return StepResult.Encode(StepOutcome.Reserved);
        held.Remove(reservation);
        changes[0] = Reservation.ContentOf(held);
        if (step.Kind == StepKind.Commit && reservation.IsDeciding) return StepResult.Encode(StepOutcome.Committed);
        if (step.Kind == StepKind.Abort || (Part ??= parse(reservation.Commands, reservation)) is null)
            return StepResult.Encode(StepOutcome.Released);
        if (found.Length == 1)
        {
            (changes[0], MissingKeys) = (null, Part!.Keys);
            return StepResult.Encode(StepOutcome.Reserved);
        }

        HasAppliedPart = true;
        return StepResult.Encode(StepOutcome.Committed, RunPart(found, changes, time));
    }

    /// <summary>
    /// Replicates the record together with the keys that were written with it, because that write may have reached only one
    /// primary. Returns false if those keys must be read first.
    /// </summary>
    private bool Repair(IReadOnlyList<Key> keys, ReadOnlySpan<KeyContent> found)
    {
        if (found.Length == 1) MissingKeys = [.. keys.Select(key => new BucketKey(bucket.Name, key))];
        return ReplicatesUnchangedKeys = MissingKeys.IsEmpty;
    }

    private List<Key> ChangedKeys(ReadOnlySpan<KeyContent?> changes)
    {
        var changed = new List<Key>();
        for (var i = 1; i < changes.Length; i++)
            if (changes[i] is not null) changed.Add(Part!.Keys[i - 1].Key);
        return changed;
    }

    private ReadOnlyMemory<byte> RunPart(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var reply = Part!.Run(found[1..], changes[1..], time);
        MissingKeys = Part.MissingKeys;
        return reply;
    }
}
