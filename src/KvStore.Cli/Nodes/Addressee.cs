using System.Net.Http.Headers;
using KvStore.Cli.LocalCluster;
using KvStore.Http.Contracts.Nodes;
using KvStore.Wire;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Whom a client means to reach. Every request names it, so that any other node refuses the request. Copies of a local cluster
/// have equal ids, so the client also checks the node's status. Immutable.
/// </summary>
internal sealed record Addressee
{
    private const int IdLength = 32;

    public static Addressee Anyone { get; } = new();

    /// <summary>The cluster's id, once a node has told it.</summary>
    public string? Cluster { get; init; }

    /// <summary>The node's id, if the request is for one node only.</summary>
    public string? Node { get; init; }

    /// <summary>The directory of a local node's cluster.</summary>
    public ClusterDirectory? Directory { get; init; }

    /// <summary>Returns this addressee, limited to the cluster that has reported the status.</summary>
    public Addressee InClusterOf(NodeStatus status)
    {
        var cluster = status.Cluster;
        var isId = cluster.Length == IdLength && cluster.All(char.IsAsciiHexDigit);
        return isId ? this with { Cluster = cluster } : this;
    }

    public void AddTo(HttpRequestHeaders headers)
    {
        if (Cluster is not null) headers.Add(AddresseeHeaders.Cluster, Cluster);
        if (Node is not null) headers.Add(AddresseeHeaders.Node, Node);
    }

    /// <summary>Returns whether the status is that of the addressee.</summary>
    public bool Matches(StatusOrigin status)
    {
        var isOtherCluster = Cluster is not null && status.Cluster != Cluster;
        var isOtherNode = Node is not null && status.NodeId != Node;
        var isCopy = Directory?.RunsFromTwin(status.NodeId, status.Directory ?? "") == true;
        return !isOtherCluster && !isOtherNode && !isCopy;
    }

    /// <summary>Returns the message for a place at which someone else answers.</summary>
    public string DescribeStranger(string place)
    {
        if (Directory is not null)
            return $"the node at {place} does not belong to the cluster in {Directory.Path}; nothing was done there. "
                + $"Another cluster has this port. Stop it, and run {Installation.Kv} up.";
        if (Node is not null)
            return $"another node answers at {place}; nothing was done there. If this is a load balancer, "
                + "give each node an address that this machine can reach, in kv-store.listeners.http.public-address.";
        return $"a node of another cluster answers at {place}; nothing was done there. "
            + "Check that the intended node runs, and that this address leads to it.";
    }
}
