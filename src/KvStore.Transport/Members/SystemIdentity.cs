namespace KvStore.Transport.Members;

/// <summary>The cluster and node to which an actor system belongs.</summary>
/// <param name="Cluster">The id of the store's cluster.</param>
/// <param name="Node">The node within that cluster.</param>
internal sealed record SystemIdentity(string Cluster, string Node);
