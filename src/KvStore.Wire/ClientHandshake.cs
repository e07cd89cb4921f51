using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>The target names that a client requests when it opens a connection to a node.</summary>
internal static class ClientHandshake
{
    /// <summary>The name that any node accepts, only to serve the ring. Used while the client knows no cluster.</summary>
    public const string ForRing = "client";

    /// <summary>
    /// Returns the name that every node of one cluster accepts. The node then tells the client its id.
    /// </summary>
    public static string ForAnyNodeOf(ClusterId cluster) => $"client-{cluster}";

    /// <summary>
    /// Returns the name of one node of one cluster. Another node that has taken over the address does not accept it.
    /// </summary>
    public static string For(ClusterId cluster, NodeId node) => $"client-{cluster}-{node}";
}
