using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Wire;

/// <summary>
/// The messages by which nodes find each other, and found a cluster (<see cref="Formation"/>).
/// </summary>
internal static class FormationProtocol
{
    /// <summary>Asks for a node's state. The reply is <see cref="Answer"/>.</summary>
    /// <param name="From">The sender's HOST:PORT.</param>
    /// <param name="Claims">Whether the sender wants to found a cluster with the receiver.</param>
    public sealed record Query(string From, bool Claims) : IWireMessage;

    /// <param name="Node">The node that answers.</param>
    /// <param name="State">Its state.</param>
    /// <param name="First">The cluster's first ring, if the node is a founder.</param>
    public sealed record Answer(RingMember Node, FormationState State, Ring? First) : IWireMessage;

    /// <summary>A query on a direct connection.</summary>
    /// <param name="Query">The query.</param>
    /// <param name="Cluster">The id of the sender's cluster, or empty.</param>
    /// <param name="IsToSeed">Whether the sender's settings have led it to the receiver.</param>
    public sealed record SeedQuery(Query Query, string Cluster, bool IsToSeed) : IWireMessage
    {
        /// <summary>A node that has only inherited the address of a member must not be drawn into that cluster.</summary>
        public bool IsFor(string cluster) => Cluster.Length == 0 || Cluster == cluster || (cluster.Length == 0 && IsToSeed);
    }

    /// <summary>The reply to a <see cref="SeedQuery"/>.</summary>
    /// <param name="Answer">The node's answer.</param>
    /// <param name="Others">The HOST:PORT of each node that has recently queried or answered it.</param>
    public sealed record SeedAnswer(Answer Answer, ImmutableArray<string> Others) : IWireMessage;

    /// <summary>Asks a member to commit the sender's staged join. There is no reply, and the sender repeats it.</summary>
    /// <param name="From">The joining node.</param>
    /// <param name="Replaces">The HOST:PORT or the id of a lost member whose place it takes, or empty.</param>
    public sealed record Admit(NodeId From, string Replaces) : IWireMessage;
}
