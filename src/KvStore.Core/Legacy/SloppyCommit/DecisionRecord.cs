using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.SloppyCommit;

/// <summary>The record of whether a transaction across partitions has committed. Immutable.</summary>
/// <param name="Outcome"><see cref="StepOutcome.Committed"/> or <see cref="StepOutcome.Aborted"/>.</param>
/// <param name="ChangedKeys">The keys that were written with the record. They are repaired with it.</param>
internal sealed record DecisionRecord(StepOutcome Outcome, IReadOnlyList<Key> ChangedKeys)
{
    public static readonly DecisionRecord Abort = new(StepOutcome.Aborted, []);

    /// <summary>A missing decision means an abort, and a reservation can outlast any time, so only aborts may expire.</summary>
    private static readonly TimeSpan AbortLifetime = TimeSpan.FromDays(7);

    public static DecisionRecord In(in KeyContent record)
    {
        var fields = new FieldReader(record.Bytes);
        var (outcome, keys) = ((StepOutcome)fields.Number(), fields.Keys());
        return new DecisionRecord(outcome, fields.IsDone ? keys : []);
    }

    public KeyContent ContentAt(ReplicaTime time)
    {
        var fields = new FieldBuffer();
        fields.Number((byte)Outcome);
        fields.Keys(ChangedKeys);
        var expiresAt = Outcome == StepOutcome.Committed ? 0 : time.WallMilliseconds + (long)AbortLifetime.TotalMilliseconds;
        return new KeyContent(Exists: true, fields.Written, expiresAt);
    }
}
