using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Deletes;

/// <summary>
/// Asks a member to confirm that it holds no write of some incarnations that an exchange would miss. The member waits until its
/// fence is confirmed. A member that is no primary then searches its copies. It replies with its current incarnation if it has
/// found none and <see cref="IsConfirmedBy"/> holds. Immutable.
/// </summary>
/// <param name="Epoch">The epoch of the ring that determines the primaries.</param>
/// <param name="Incarnations">The incarnations to close.</param>
internal sealed record CloseQuestion(RingEpoch Epoch, ImmutableArray<Incarnation> Incarnations)
{
    /// <summary>Whether a state contains or supersedes a write of one of the incarnations.</summary>
    public bool Concerns(SiblingSet state) => Incarnations.Any(incarnation => state.Context[incarnation] > 0);

    /// <summary>Whether a replica may reply. It requests an incarnation if it has none, for the next question.</summary>
    public bool IsConfirmedBy(Replica replica, List<ReplicaEffect> effects)
    {
        // In another ring, the replica may have another role than the asker assumes.
        if (replica.Fence != Epoch)
            return false;
        // A request of an older epoch could store a write after the reply.
        if (replica.ConfirmedFence != Epoch)
            return false;
        // The results of a prepared part are in no key yet, and would count as reaped when they arrive.
        if (replica.Reserved.All.Any(part => Incarnations.Contains(part.FirstDot.Incarnation)))
            return false;

        if (replica.Role == ReplicaRole.Fallback)
        {
            // No exchange covers the dots of a former primary, and it would keep its incarnation until it next drops a copy.
            if (replica.CurrentIncarnation is { } current && Incarnations.Contains(current))
                replica.EndIncarnation(effects);
            replica.RequestIncarnation(effects);
            return true;
        }

        // An incomplete primary is still receiving writes that the asker may lack.
        if (!replica.Meta.IsWhole)
            return false;
        // Only a change of its incarnation reveals that a primary has lost data between two questions.
        replica.RequestIncarnation(effects);
        return replica.CurrentIncarnation is not null;
    }
}
