namespace KvStore.Transport.Members;

/// <summary>The cluster and node to which an actor system belongs.</summary>
internal sealed record SystemIdentity(string Cluster, string Node);
