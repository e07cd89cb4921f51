using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using KvStore.Commands;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Node.Leaders;

/// <summary>
/// What a leader remembers of the parts that it has prepared: their keys, which spare it a read when they end, and the effects to
/// announce if they commit. Atomicity does not depend on it. Owned by one <see cref="PartitionLeader"/>; not thread-safe.
/// </summary>
internal sealed class LeaderParts
{
    /// <summary>Another leader has probably ended a part of this age.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<RequestId, Entry> _entries = [];
    private TimeSpan _nextSweep;

    public bool Holds(RequestId transaction) => _entries.ContainsKey(transaction);

    /// <summary>Returns the call that ends a part.</summary>
    public PartStep Finish(TransactionStep step, BucketKey routedBy, bool isRepeat) =>
        _entries.TryGetValue(step.Transaction, out var entry)
            ? new PartStep(step, entry.Keys, commands: null)
            {
                IsHeldHere = !isRepeat && !step.IsRecovery
                    && (step.Decision.Kind != DecisionKind.Committed || step.Decision.Commits(entry.Stamp)),
            }
            : new PartStep(step, [routedBy], commands: null);

    /// <summary>Returns the effects of the part that a step commits. Repeated steps share the box.</summary>
    public StrongBox<CommandEffects?>? EffectsOf(TransactionStep step) =>
        _entries.TryGetValue(step.Transaction, out var entry) && step.Decision.Commits(entry.Stamp) ? entry.Effects : null;

    /// <summary>Records a step that a majority has acknowledged.</summary>
    public void OnDone(PartStep done, TimeSpan now)
    {
        var step = done.Step;
        if (done is { Stamp: { } stamp, Commands: CommandFunction commands })
        {
            Sweep(now);
            _entries[step.Transaction] =
                new Entry(step.Round, stamp, commands.KeysToFinish, new(commands.Effects), now + Lifetime);
        }

        if (done.Finishes && _entries.TryGetValue(step.Transaction, out var entry) && entry.Round <= step.Round)
            _entries.Remove(step.Transaction);
    }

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
        int Round, ulong Stamp, ImmutableArray<BucketKey> Keys, StrongBox<CommandEffects?> Effects, TimeSpan Until);
}
