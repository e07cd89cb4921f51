using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// Chooses the founders of a cluster among the nodes that have found each other, so that no member list is needed. A node without
/// a cluster queries all of them in rounds. The first such node in a common order <em>claims</em> the others, and founds the
/// cluster once all have granted that. The rest then learn of the cluster from it. Owned by an actor; not thread-safe.
/// <para>Invariants: (1) a node grants itself to one claimant at a time, so no node is a founder of two clusters; (2) no cluster
/// is founded while a member is silent, because that member may belong to one.</para>
/// </summary>
/// <param name="self">This node.</param>
/// <param name="initialNodes">The least number of founders.</param>
/// <param name="settleRounds">The number of consecutive rounds in which no cluster may show itself before one is founded.</param>
internal sealed class Formation(RingMember self, int initialNodes, int settleRounds = 0)
{
    private string? _grantedTo;
    private int _dueRounds;

    /// <summary>Whether the queries of the next round are claims.</summary>
    public bool Claims => _grantedTo == self.Address;

    /// <summary>Answers a query while this node has no cluster. A query that is no claim ends its sender's claim.</summary>
    public FormationState OnQuery(string from, bool claims)
    {
        if (claims) _grantedTo ??= from;
        else if (_grantedTo == from) _grantedTo = null;
        return _grantedTo == from ? FormationState.Granted : FormationState.Waiting;
    }

    /// <summary>Ends a round. Returns the founders if this node is to found the cluster.</summary>
    /// <param name="members">All that were queried, in the common order. The answer of this node is ignored.</param>
    public IReadOnlyList<RingMember>? OnRound(IReadOnlyList<FormationAnswer> members)
    {
        if (members.All(member => member.Address != _grantedTo)) _grantedTo = null;
        var nodes = members.Where(member => member.Address == self.Address || member.State != FormationState.NoNode).ToList();
        var others = nodes.FindAll(node => node.Address != self.Address);
        var isDue = nodes.Count >= initialNodes && nodes[0].Address == self.Address
            && nodes.DistinctBy(node => node.Address).Count() == nodes.Count
            && others.TrueForAll(node => node.State is FormationState.Waiting or FormationState.Granted);
        _dueRounds = isDue ? _dueRounds + 1 : 0;
        if (_dueRounds > settleRounds && Claims && others.TrueForAll(node => node.State == FormationState.Granted))
            return [self, .. others.Select(node => node.Node!)];
        OnQuery(self.Address, claims: isDue);
        return null;
    }
}

/// <summary>What one actor system has answered in a round.</summary>
/// <param name="Address">Its HOST:PORT.</param>
/// <param name="State">Its state.</param>
/// <param name="Node">Its node, if it has answered.</param>
internal sealed record FormationAnswer(string Address, FormationState State, RingMember? Node = null);

/// <summary>The values are part of the wire format.</summary>
internal enum FormationState
{
    /// <summary>The node has no cluster.</summary>
    Waiting = 1,

    /// <summary>The node has no cluster, and takes part only in the one that the sender of the query founds.</summary>
    Granted = 2,

    /// <summary>The node belongs to a cluster.</summary>
    Member = 3,

    /// <summary>The actor system hosts no node, or one that waits for a cluster to join.</summary>
    NoNode = 4,

    /// <summary>No answer, or that of a node which knows of a cluster and is no member of it.</summary>
    Silent = 5,
}
