using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// A message between two nodes' ring logs. Each carries its cluster id, and a message from another cluster is refused.
/// </summary>
internal abstract record RingLogMessage(ClusterId Cluster)
{
    /// <summary>Phase 1 for the epoch <paramref name="Slot"/>; answered with <see cref="Answer"/>, Learned or Behind.</summary>
    public sealed record Prepare(ClusterId Cluster, RingEpoch Slot, Ballot Ballot) : RingLogMessage(Cluster);

    /// <summary>Phase 2 for the epoch of <paramref name="Ring"/>; answered like phase 1.</summary>
    public sealed record Accept(ClusterId Cluster, Ballot Ballot, Ring Ring) : RingLogMessage(Cluster);

    /// <summary>A voter's answer to phase 1 or 2.</summary>
    public sealed record Answer(ClusterId Cluster, RingEpoch Slot, AcceptorReply<Ring> Reply) : RingLogMessage(Cluster);

    /// <summary>
    /// A decided ring. It is sent to the members after a decision, and to any node that turns out to be behind.
    /// </summary>
    public sealed record Learned(Ring Ring) : RingLogMessage(Ring.Cluster);

    /// <summary>Reports the sender's epoch. A node that has a newer ring replies with Learned.</summary>
    public sealed record Behind(ClusterId Cluster, RingEpoch Current) : RingLogMessage(Cluster);

    /// <summary>The sender belongs to another cluster, named here. Nothing was changed.</summary>
    public sealed record OtherCluster(ClusterId Cluster) : RingLogMessage(Cluster);
}
