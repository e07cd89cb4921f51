using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Replication;

/// <summary>What a leader sends with a change that it replicates.</summary>
/// <param name="Term">The leader's term; none if it has no term.</param>
/// <param name="Replies">The replies of the commands that made the change.</param>
internal readonly record struct Replicated(Term Term, ImmutableArray<CachedReply> Replies)
{
    /// <summary>
    /// For a change that the leader evaluated without a quorum read: the clock that it read of each key. Default or empty for an
    /// unconditional merge.
    /// </summary>
    public ImmutableArray<VersionVector> ReadClocks { get; init; }

    /// <summary>Whether the replica must complete the state from its own copy: see <see cref="KeptValue"/>.</summary>
    public bool LacksValue { get; init; }

    /// <summary>Whether the change may use the reserve of a full disk, as a removal or the end of a transaction.</summary>
    public bool UsesReserve { get; init; }
}
