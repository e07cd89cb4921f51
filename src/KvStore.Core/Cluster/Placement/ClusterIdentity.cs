using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>
/// Tells a cluster from an earlier one with equal settings, which has the same <see cref="ClusterId"/> and mints the same dots.
/// A cluster is identified by the random ids of its founders' data sets. Founders learn them from each other, and the first
/// change of the ring records them in <see cref="Ring.Identity"/>, before any node can join or leave. Thread-safe.
/// <para>Invariants: (1) a recorded identity never changes; (2) a ring without one never gets one, so the tokens of a cluster
/// from before cluster version 6 stay valid.</para>
/// </summary>
/// <param name="current">Returns the current ring.</param>
/// <param name="self">The local node.</param>
/// <param name="own">The id of its data set.</param>
/// <param name="dataSetOfPeer">Returns the id of a member's data set; null if this node has not heard of it.</param>
internal sealed class ClusterIdentity(Func<Ring> current, NodeId self, ulong own, Func<NodeId, ulong?> dataSetOfPeer)
    : IContextIssuer
{
    public ulong Current => current().Identity is [var first, ..] ? first : own;

    public bool IsIncomplete => IsIncompleteIn(current());

    public bool Recognizes(ulong id) => Recognizes(current(), id);

    /// <summary>Returns a proposed ring with the data sets that this node knows, if it has yet to record them.</summary>
    public Ring RecordIn(Ring next) => next.Identity is []
        ? next.WithIdentity([.. next.Members.Select(member => DataSetOf(member.Id)).OfType<ulong>()])
        : next;

    /// <summary>Whether a ring with this cluster's id is known to belong to another cluster.</summary>
    public bool IsOfOtherCluster(Ring ring, Ring other) =>
        ring.Identity is not null && other.Identity is { IsEmpty: false } dataSets
        && !IsIncompleteIn(ring) && !dataSets.Any(id => Recognizes(ring, id));

    private bool IsIncompleteIn(Ring ring) => ring.Identity is [] && ring.Members.Any(member => DataSetOf(member.Id) is null);

    private bool Recognizes(Ring ring, ulong id)
    {
        if (ring.Identity?.Contains(id) == true) return true;

        // The identity is not recorded yet, or its proposer had not heard of every founder.
        foreach (var member in ring.Members)
        {
            if (DataSetOf(member.Id) == id) return true;
        }

        return false;
    }

    private ulong? DataSetOf(NodeId node) => node == self ? own : dataSetOfPeer(node);
}
