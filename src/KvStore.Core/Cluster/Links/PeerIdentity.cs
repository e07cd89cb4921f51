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
    ClusterId Cluster, NodeId Node, ulong DataSet, uint Start, ulong Process, int MaxClusterVersion, ulong Features)
{
    /// <summary>Its <see cref="SecretCheck.TagOf"/>; null in a welcome, and from release 0.5.0.</summary>
    public ulong? SecretTag { get; init; }
}

/// <summary>Whether a process may represent a node.</summary>
internal enum PeerAdmission : byte
{
    Admitted = 0,

    /// <summary>
    /// The node was seen with a later start, or with another process of the same start. This is an old process, or it runs on a
    /// copy of the data.
    /// </summary>
    EarlierStart = 1,

    /// <summary>The node was seen with another data set. Either its data was lost, or two nodes have the same id.</summary>
    OtherData = 2,
}
