using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;

namespace KvStore.Core.Transactions;

/// <summary>
/// Runs a <see cref="TransactionStep"/> in a leader's batch. Its first key is a record, and the keys of the part follow. Owned by
/// one call.
/// <para>Invariants: (1) a decision is written only if there is none; (2) the deciding part's changes and the commit are written
/// atomically, as are a reserved part's changes and the end of its reservation.</para>
/// </summary>
/// <param name="step">The step.</param>
/// <param name="routedBy">The key by which the step was routed.</param>
/// <param name="bucket">That key's bucket.</param>
/// <param name="parse">Parses the part's commands.</param>
internal sealed class StepFunction(TransactionStep step, BucketKey routedBy, BucketDefinition bucket, ParsePart parse)
    : IKeyFunction
{
    /// <summary>How long a decision is kept if its coordinator does not remove it.</summary>
    public static readonly TimeSpan DecisionLifetime = TimeSpan.FromDays(7);

    /// <summary>The part, once it has been parsed.</summary>
    public IPartFunction? Part { get; private set; } =
        step.HasPart ? parse(step.Commands, committed: null) : null;

    /// <summary>Whether the last run has applied the changes of <see cref="Part"/>.</summary>
    public bool HasAppliedPart { get; private set; }

    /// <summary>The keys with which the step is first queued; empty if its commands are invalid.</summary>
    public ImmutableArray<BucketKey> Keys => step.Kind switch
    {
        _ when step.HasPart && Part is null => [],
        StepKind.AwaitRead or StepKind.AwaitWrite => [routedBy],
        StepKind.Decide or StepKind.Resolve or StepKind.Forget =>
            [TransactionKeys.DecisionOf(step.Transaction), .. Part?.Keys ?? []],
        _ => [TransactionKeys.ReservationOf(routedBy), .. Part?.Keys ?? []],
    };

    /// <summary>A committed part must run even if the disk is full, or its keys would stay reserved.</summary>
    public bool MayStoreValue => step.HasPart && Part!.MayStoreValue;

    public bool OnlyReads => step.Kind is StepKind.AwaitRead or StepKind.AwaitWrite;

    /// <summary>Recovery must not repeat a commit, or contradict a decision, that has reached only one primary.</summary>
    public bool ReadsAllPrimaries => step.Kind is StepKind.Inspect or StepKind.Resolve;

    public bool ReplicatesUnchangedKeys { get; private set; }

    public ImmutableArray<BucketKey> MissingKeys { get; private set; } = [];

    public ReservationRole Role => step.Kind switch
    {
        StepKind.Decide or StepKind.AwaitRead => ReservationRole.Waits,
        StepKind.Reserve => ReservationRole.Reserves,
        StepKind.TryReserve => ReservationRole.Tries,
        StepKind.AwaitWrite => ReservationRole.AdmitsWrite,
        _ => ReservationRole.Settles,
    };

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        (MissingKeys, HasAppliedPart, ReplicatesUnchangedKeys) = ([], false, false);
        switch (step.Kind)
        {
            case StepKind.Reserve or StepKind.TryReserve:
                return Reserve(found, changes, time);
            case StepKind.Decide or StepKind.Resolve when found[0].Exists:
                return found[0].Bytes;
            case StepKind.Decide:
                return Decide(found, changes, time);
            case StepKind.Resolve:
                return (changes[0] = Decision(StepOutcome.Aborted, time)).Value.Bytes;
            case StepKind.Commit or StepKind.Abort or StepKind.Inspect:
                return Settle(found, changes, time);
            case StepKind.Forget when found[0].Exists:
                changes[0] = new KeyContent(Exists: false, default, ExpiresAt: 0);
                break;
        }

        return StepResult.Encode(StepOutcome.Released);
    }

    private static KeyContent Decision(StepOutcome outcome, ReplicaTime time) =>
        new(Exists: true, StepResult.Encode(outcome), time.WallMilliseconds + (long)DecisionLifetime.TotalMilliseconds);

    /// <summary>Runs the part and discards its changes, so that a part that cannot run is found before the commit.</summary>
    private byte[] Reserve(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var (reply, written) = (RunPart(found, changes, time), 0L);
        for (var i = 1; i < changes.Length; i++)
        {
            if (changes[i] is not { } after) continue;
            written += Part!.Keys[i - 1].Key.Length
                + (after.Members?.BytesToWriteOn(found[i].Stored?.Cells ?? CellMap.None) ?? after.Bytes.Length);
            changes[i] = null;
        }

        if (!Part!.IsApplied) return StepResult.Encode(StepOutcome.Rejected, reply);
        if (written + Key.MaxLength > CommandBatch.MaxWrittenBytes) return StepResult.Encode(StepOutcome.OverBudget);
        var reservation = new Reservation(
            step.Transaction, bucket.Name, bucket.CreatedAt, step.Decider, [.. Part.Keys.Select(key => key.Key)], step.Commands);
        changes[0] = Reservation.ContentOf([reservation with { Time = Part.Time }]);
        return StepResult.Encode(StepOutcome.Reserved);
    }

    private byte[] Decide(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var reply = RunPart(found, changes, time);
        if (!Part!.IsApplied) return StepResult.Encode(StepOutcome.Rejected, reply);
        (changes[0], HasAppliedPart) = (Decision(StepOutcome.Committed, time), true);
        return StepResult.Encode(StepOutcome.Committed, reply);
    }

    private byte[] Settle(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var held = Reservation.In(found[0], bucket);
        if (held.Find(other => other.Transaction == step.Transaction) is not { } reservation)
        {
            if (step.Kind == StepKind.Inspect) RepairEnded(held, changes);
            return StepResult.Encode(StepOutcome.Released);
        }

        if (step.Kind == StepKind.Inspect) return StepResult.Encode(StepOutcome.Reserved);
        held.Remove(reservation);
        changes[0] = Reservation.ContentOf(held);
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
    /// Brings the end of a reservation to the replicas that have missed it, together with the part's first key, whose change they
    /// have missed too. That key is read only now, so that it cannot keep a reservation from ending.
    /// </summary>
    private void RepairEnded(List<Reservation> held, Span<KeyContent?> changes)
    {
        if (changes.Length == 1) MissingKeys = [routedBy];
        else (changes[0], ReplicatesUnchangedKeys) = (Reservation.ContentOf(held), true);
    }

    private ReadOnlyMemory<byte> RunPart(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var reply = Part!.Run(found[1..], changes[1..], time);
        MissingKeys = Part.MissingKeys;
        return reply;
    }
}
