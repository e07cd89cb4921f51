using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// A step of a transaction that a log decides, as a call at a leader. It has a batch to itself, whose first key is the part's
/// record. <see cref="PartEvaluator"/> turns that batch into states. Its reply is never cached. Owned by one call.
/// </summary>
/// <param name="step">The step.</param>
/// <param name="keys">The keys of the part, as far as they are known.</param>
/// <param name="commands">The parsed commands; null for <see cref="StepKind.Finish"/>.</param>
internal sealed class PartStep(TransactionStep step, ImmutableArray<BucketKey> keys, IPartFunction? commands) : IKeyFunction
{
    public TransactionStep Step { get; } = step;

    public IPartFunction? Commands { get; } = commands;

    /// <summary>The keys with which it is first queued.</summary>
    public BucketKey[] Keys { get; } = [PartKeys.RecordOf(step.Transaction), .. keys];

    public BucketKey Record => Keys[0];

    public bool Prepares => Step.Kind is StepKind.Prepare or StepKind.TryPrepare;

    public bool Finishes => Step.Kind == StepKind.Finish;

    /// <summary>
    /// Whether this leader knows the transaction's reservation. Finishing it then needs no read. Replacing it must not wait
    /// behind the calls that wait for it.
    /// </summary>
    public bool IsHeldHere { get; set; }

    /// <summary>Whether a step of the same or a later round has run.</summary>
    public bool IsLate { get; set; }

    /// <summary>The reply of the commands, if the last run has a result to reserve; otherwise empty.</summary>
    public ReadOnlyMemory<byte> Reply { get; private set; }

    /// <summary>The part that the last run has prepared, or null.</summary>
    public PartReceipt? Receipt { get; set; }

    public ImmutableArray<BucketKey> MissingKeys { get; set; } = [];

    /// <summary>A committed result is stored even if the disk is full, or its keys would stay reserved.</summary>
    public bool MayStoreValue => Prepares && Commands!.MayStoreValue;

    public bool OnlyReads => Step.Kind == StepKind.Read;

    public bool MayRunLong => Commands is { MayRunLong: true };

    public bool MayRunBeforeRead => Prepares && !IsHeldHere && Commands!.MayRunBeforeRead;

    public bool ReadsAllPrimaries => Step.IsRecovery;

    public ReservationRole Role => Finishes ? ReservationRole.Settles
        : Step.Kind == StepKind.Prepare && !IsHeldHere ? ReservationRole.Reserves
        : ReservationRole.Tries;

    /// <summary>Whether a key of its batch is read from the other primaries, given whether the leader's copy is stale.</summary>
    public bool NeedsRead(int keyIndex, bool isStale) => Finishes ? !IsHeldHere : isStale && keyIndex > 0;

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        if (Commands is null) return StepResult.Encode(StepOutcome.Released);
        Reply = default;
        MissingKeys = [];
        if (IsLate) return StepResult.Encode(StepOutcome.ReplyLost);
        var reply = Commands.Run(found[1..], changes[1..], time);
        MissingKeys = Commands.MissingKeys;
        if (Prepares && Commands.IsApplied) return Reply = reply;
        changes.Clear();
        return StepResult.Encode(Commands.IsApplied ? StepOutcome.Read : StepOutcome.Rejected, reply);
    }
}

/// <summary>The commands of a transaction in one partition.</summary>
internal interface IPartFunction : IKeyFunction
{
    /// <summary>The keys that its next run needs. The first is the one by which it is routed.</summary>
    ImmutableArray<BucketKey> Keys { get; }

    /// <summary>Whether its last run has executed the commands. If not, it has changed nothing, and its reply says why.</summary>
    bool IsApplied { get; }
}

