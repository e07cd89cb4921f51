using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>An action that an <see cref="IncarnationClosing"/> requests from its driver. A closed set.</summary>
internal abstract record CloseEffect
{
    private CloseEffect()
    {
    }

    /// <summary>Asks a member, which may be this node, and passes its reply back together with the turn.</summary>
    public sealed record Ask(NodeId Node, int Turn, CloseQuestion Question) : CloseEffect;

    /// <summary>Proposes an unchanged ring as the successor of this epoch.</summary>
    public sealed record EndEpoch(RingEpoch Epoch) : CloseEffect;

    /// <summary>Starts an exchange with a primary soon.</summary>
    public sealed record Compare(NodeId Peer) : CloseEffect;

    /// <summary>Adopts origins, if the replica is still at this epoch and incarnation (Replica.TryAdopt).</summary>
    public sealed record Adopt(RingEpoch Epoch, Incarnation PrimaryIncarnation, VersionVector Origins) : CloseEffect;
}
