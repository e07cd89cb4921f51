using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>The plan by which one primary of a partition obtains the data that it lacks.</summary>
/// <param name="Receiver">The node that becomes a primary, or that remains one while others depart without a successor.</param>
/// <param name="Predecessor">The primary that it replaces, or <see cref="NodeId.None"/>.</param>
/// <param name="Sources">The replicas to copy in full. Normally these are the predecessor and any primaries that depart without a
/// successor. If one of those is lost, they are enough old primaries to meet every majority, counting the receiver if it is one,
/// so that each acknowledged write is on at least one.</param>
/// <param name="IsComplete">Whether the sources certainly have every acknowledged write. If not, too many old primaries are lost,
/// and an operator must accept the risk.</param>
internal sealed record ReplicaFill(NodeId Receiver, NodeId Predecessor, ImmutableArray<NodeId> Sources, bool IsComplete);
