using KvStore.Core.Identity;

namespace KvStore.Core.Links;

/// <summary>The identity that a process presents in a handshake.</summary>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Node">Its node.</param>
/// <param name="DataSet">A random number generated with the node's data. A different number means different data, even if all
/// other fields match.</param>
/// <param name="Start">The node's durable start number.</param>
/// <param name="Process">A random number generated at that start.</param>
/// <param name="MaxClusterVersion">The highest cluster version that it supports.</param>
/// <param name="Features">A bit mask of the features that it supports beyond that version.</param>
internal sealed record PeerIdentity(
    ClusterId Cluster, NodeId Node, ulong DataSet, uint Start, ulong Process, int MaxClusterVersion, ulong Features);
