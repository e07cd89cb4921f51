using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>
/// What a leader remembers of the parts that it has prepared: their keys and holders, which spare it work when they end, and the
/// effects to announce if they commit. Atomicity does not depend on it. Owned by one <see cref="PartitionLeader"/>; not
/// thread-safe.
/// </summary>
internal sealed class LeaderParts(RequestContext context, ILeaderOutput output)
{
    /// <summary>Another leader has probably ended a part of this age.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<RequestId, Entry> _entries = [];
    private TimeSpan _nextSweep;

    public bool Holds(RequestId transaction) => _entries.ContainsKey(transaction);

    /// <summary>
    /// Commits a part that every primary has stored, by telling each to apply its own record. That needs no quorum and no hint: a
    /// primary that misses the message still holds the part, and asks for the decision. Returns false if a batch must end it.
    /// </summary>
    public bool TryCommitById(TransactionStep step, BucketDefinition bucket)
    {
        if (CommittedBy(step) is not { Receipt: { Holders: { } holders } receipt } entry) return false;

        // A newer ring may have further primaries, which lack the record, or may have emptied the bucket.
        var ring = context.Ring;
        var isSameRing = ring.PreferenceList(holders.Partition, holders.N).Epoch == holders.Epoch;
        if (!isSameRing || !Version7.CommitsPartsById(ring.Level)) return false;

        _entries.Remove(step.Transaction);
        output.AddCommit(holders, new BatchProtocol.PartCommit(holders.Partition, step.Transaction, receipt.Stamp));
        foreach (var (key, exists, hash) in receipt.Changes)
            context.Announcements.OnAcknowledged(key, exists, hash, author: RequestId.None);
        if (Interlocked.Exchange(ref entry.Effects.Value, null) is { } effects) context.OnAcknowledged(bucket.Name, effects);
        return true;
    }

    /// <summary>Returns the call that ends a part.</summary>
    public PartStep Finish(TransactionStep step, BucketKey routedBy, bool isRepeat) =>
        _entries.TryGetValue(step.Transaction, out var entry)
            ? new PartStep(step, entry.Keys, commands: null)
            {
                IsHeldHere = !isRepeat && !step.IsRecovery
                    && (step.Decision.Kind != DecisionKind.Committed || step.Decision.Commits(entry.Receipt.Stamp)),
            }
            : new PartStep(step, [routedBy], commands: null);

    /// <summary>Returns the effects of the part that a step commits. Repeated steps share the box.</summary>
    public StrongBox<CommandEffects?>? EffectsOf(TransactionStep step) => CommittedBy(step)?.Effects;

    /// <summary>Records a step that a majority has acknowledged.</summary>
    public void OnDone(PartStep done, TimeSpan now)
    {
        var step = done.Step;
        if (done is { Receipt: { } receipt, Commands: CommandFunction commands })
        {
            Sweep(now);
            _entries[step.Transaction] =
                new Entry(step.Round, receipt, commands.KeysToFinish, new(commands.Effects), now + Lifetime);
        }

        if (done.Finishes && _entries.TryGetValue(step.Transaction, out var entry) && entry.Round <= step.Round)
            _entries.Remove(step.Transaction);
    }

    private Entry? CommittedBy(TransactionStep step) =>
        _entries.TryGetValue(step.Transaction, out var entry) && step.Decision.Commits(entry.Receipt.Stamp) ? entry : null;

    private void Sweep(TimeSpan now)
    {
        if (now < _nextSweep) return;
        _nextSweep = now + Lifetime;
        foreach (var (transaction, entry) in _entries)
        {
            if (entry.Until <= now) _entries.Remove(transaction);
        }
    }

    private sealed record Entry(
        int Round, PartReceipt Receipt, ImmutableArray<BucketKey> Keys, StrongBox<CommandEffects?> Effects, TimeSpan Until);
}
