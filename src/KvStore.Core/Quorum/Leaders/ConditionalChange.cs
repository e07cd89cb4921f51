using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Placement;

namespace KvStore.Core.Leaders;

/// <summary>
/// The change of a batch that ran on the leader's copy without a quorum read. A primary accepts it only if each clock covers its
/// own, so one acceptance proves what a read of that primary and the leader would have shown.
/// </summary>
/// <param name="States">The new state of every key of the batch; empty for a key that was only read.</param>
/// <param name="ReadClocks">The clock that each key had before the commands ran.</param>
internal readonly record struct ConditionalChange(ImmutableArray<KeyState> States, ImmutableArray<VersionVector> ReadClocks)
{
    /// <summary>Bounds the work that is repeated if the change is refused. A restore has its own limit.</summary>
    public const int MaxKeys = 64;

    /// <summary>
    /// Whether a batch that needs a quorum read may skip it. Each replica checks the rest, which only it knows: it is complete,
    /// and no key is reserved or a large object.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="list">Its preference list. The leader and one other primary must be a majority, and meet R.</param>
    /// <param name="areAllHealthy">Whether all primaries are reachable, and none is slow.</param>
    public static bool MaySkipRead(CommandBatch batch, PreferenceList list, bool areAllHealthy)
    {
        if (batch.Mandate?.IsValidFor(list) != true || !areAllHealthy || list.IsMoving
            || list.Primaries.Length != 3 || batch.Bucket.Quorum is not { N: 3, R: <= 2, PR: <= 2 }
            || (batch.Keys.Length > MaxKeys && batch.Calls[0].Function is not RestoreBatch))
            return false;
        var mayChange = false;
        for (var i = 0; i < batch.Calls.Count; i++)
        {
            // A retry needs the other primaries' cached replies, and a call with guards their reservation records.
            if (batch.Calls[i] is not { IsRepeat: false, GuardCount: 0, Function.MayRunBeforeRead: true } call) return false;
            mayChange |= !call.Function.OnlyReads;
        }
        return mayChange;
    }

    /// <summary>Returns the change of a batch that has run.</summary>
    public static ConditionalChange Of(CommandBatch batch)
    {
        var states = batch.States;
        var clocks = new VersionVector[batch.Keys.Length];
        for (var i = 0; i < clocks.Length; i++)
        {
            var key = batch.Keys[i];
            clocks[i] = key.ReadClock;
            if (i == states.Length || states[i].Key != key.Name)
                states = states.Insert(i, new KeyState(key.Name, SiblingSet.Empty));
        }
        return new ConditionalChange(states, ImmutableCollectionsMarshal.AsImmutableArray(clocks));
    }
}
