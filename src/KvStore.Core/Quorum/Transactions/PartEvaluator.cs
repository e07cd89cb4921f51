using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;

namespace KvStore.Core.Transactions;

/// <summary>
/// Runs the batch of a <see cref="PartStep"/> at the leader's replica. Owned by one <see cref="CallEvaluator"/>; not thread-safe.
/// <para>Invariants: (1) preparing changes only the record; (2) finishing mints no dot, so any leader may repeat it.</para>
/// </summary>
internal sealed class PartEvaluator(ReplicaState state, ClientWrites writes)
{
    /// <summary>Leaves room for the clocks and the unchanged keys. A record is sent as one state.</summary>
    private const int MaxRecordBytes = BatchLimits.MaxWrittenBytes + 8 * 1024 * 1024;

    private HeldParts Parts => state.Reserved;

    /// <summary>Computes the next states of the batch's keys, and those to replicate.</summary>
    public Refusal Run(CommandBatch batch, PartStep step, Span<SiblingSet> next, ReplicaTime time)
    {
        if (state.Role != ReplicaRole.Primary) return Refusal.NotReady;
        if (step.Finishes) return Finish(batch, step, next, time);
        var transaction = step.Step.Transaction;
        var round = step.Step.Round;
        step.Receipt = null;
        step.IsLate = step.Prepares
            && (Parts.HasEnded(transaction, round) || (Parts.In(transaction, next[0]) is [var held, ..] && held.Round >= round));
        batch.Run(next, state.Replies, time, state.Reserved);
        if (batch.Calls[0] is { Result: RequestResult.Done, Postponement: null } && !step.Reply.IsEmpty)
            return Prepare(batch, step, next, time);
        if (batch.IsVoid) batch.OnMinted(next);
        return batch.IsConditional ? Refusal.ConditionFailed : Refusal.None;
    }

    private Refusal Prepare(CommandBatch batch, PartStep step, Span<SiblingSet> next, ReplicaTime time)
    {
        var call = batch.Calls[0];
        var firstCounter = state.Incarnation.LastMinted + 1;
        var results = new KeyState[next.Length - 1 - call.GuardCount];
        var changes = ImmutableArray.CreateBuilder<PartReceipt.Change>(results.Length);
        for (var i = 1; i <= results.Length; i++)
        {
            var key = batch.Keys[i];
            var result = SiblingSet.Empty;
            var refusal = key.Write(batch.Bucket.Conflicts) is { } write
                ? writes.Apply(write, next[i], state.Incarnation, state.Seen, time, out _, out result)
                : Refusal.None;
            if (refusal != Refusal.None) return refusal;
            results[i - 1] = new KeyState(key.Name, result);
            if (!result.IsEmpty) changes.Add(new PartReceipt.Change(key.Name, key.Content.Exists, result.Hash));
            // Nobody can serve the result of a large object yet, so whoever stores its change must have its base.
            key.NeedsRepair = result.Cells.Change is { Rename: null };
            key.IsChanged = false;
            key.IsUsedByWrite &= result.IsEmpty;
        }

        // The base of a renamed object is at its former key.
        if (RenameSet.In(results) is { } renames)
        {
            foreach (var key in batch.Keys) key.NeedsRepair |= renames.IsSource(key.Name);
        }

        var value = PreparedPart.Encode(step.Step, firstCounter, results);
        if (value.Length > MaxRecordBytes) return Refusal.TooLarge;
        if (!state.Incarnation.TryMint(out var dot)) return Refusal.NotReady;
        next[0] = new SiblingSet(VersionVector.Of(dot), Sibling.OfValue(dot, value));
        batch.Keys[0].IsChanged = true;
        step.Receipt = new PartReceipt(PreparedPart.StampOf(dot), changes.DrainToImmutable());
        call.Answer = StepResult.EncodePrepared(step.Receipt.Stamp, step.Reply);
        batch.OnMinted(next);
        return Refusal.None;
    }

    private Refusal Finish(CommandBatch batch, PartStep step, Span<SiblingSet> next, ReplicaTime time)
    {
        var (end, results) = EndOf(batch, step.Step, next[0]);
        var indexes = Enumerable.Range(0, next.Length).ToDictionary(index => batch.Keys[index].Name);
        step.MissingKeys = [.. results.Select(static result => result.Key).Where(key => !indexes.ContainsKey(key))];
        batch.Run(next, state.Replies, time, state.Reserved);
        if (end is null || batch.IsVoid || batch.Calls[0].Result != RequestResult.Done) return Refusal.None;
        var sent = new SiblingSet[next.Length];
        var renames = RenameSet.In(results);
        var before = renames is null ? [] : next.ToArray();
        foreach (var (name, result) in results)
        {
            var i = indexes[name];
            var merge = new LargeMerge(next[i], result, state.Seen, SeenEvents.None);
            merge = renames?.Adjust(name, merge, source => before[indexes[source]].Cells) ?? merge;
            if (merge.NeedsFetch) return Refusal.Unreadable;
            writes.Observe(next[i], result, time);
            var merged = next[i] = merge.Result();
            sent[i] = merged.Cells.IsLarge && merged.StateEquals(result)
                ? merged.With(merged.Cells.With(result.Cells.Change))
                : merged;
            batch.Keys[i].Content = KeyContent.Of(merged, batch.Bucket.Conflicts, time.ExpiryTime);
            batch.Keys[i].NeedsRepair = true;
        }

        next[0] = PartRecords.End(Parts, step.Step.Transaction, next[0], end.Round);
        sent[0] = end.ToState();
        batch.Keys[0].NeedsRepair = true;
        batch.OnMinted(sent);
        return Refusal.None;
    }

    /// <summary>
    /// Returns the end to apply, and its results. A commit ends only what the leader has found, because it cannot vouch for any
    /// other result. A primary that still holds the committed part then ends it alone.
    /// </summary>
    private (PartEnd? End, KeyState[] Results) EndOf(CommandBatch batch, TransactionStep step, SiblingSet record)
    {
        if (step.Decision.Kind != DecisionKind.Committed) return (new PartEnd(step.Round, step.Decision), []);
        var found = Parts.In(step.Transaction, record);
        foreach (var peerState in batch.Keys[0].PeerStates) found.AddRange(Parts.In(step.Transaction, peerState));
        found.RemoveAll(part => part.Round > step.Round);
        if (found.Find(part => step.Decision.Commits(part.Stamp)) is not { } committed)
            return (found.Count == 0 ? null : new PartEnd(found.Max(static part => part.Round), step.Decision), []);
        return committed.BucketEpoch < batch.Bucket.CreatedAt
            ? (new PartEnd(step.Round, TransactionDecision.Abort), [])
            : (new PartEnd(step.Round, step.Decision), [.. committed.Results()]);
    }
}
