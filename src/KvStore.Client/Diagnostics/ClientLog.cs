using Akka.Actor;
using KvStore.Core.Identity;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Diagnostics;

/// <summary>The client's log messages.</summary>
internal static partial class ClientLog
{
    [LoggerMessage(1, LogLevel.Information, "Connected to cluster {Cluster}, which has {Nodes} nodes")]
    public static partial void Connected(this ILogger logger, ClusterId cluster, int nodes);

    [LoggerMessage(2, LogLevel.Debug, "The ring is now {Epoch}, with {Nodes} nodes")]
    public static partial void RingChanged(this ILogger logger, RingEpoch epoch, int nodes);

    [LoggerMessage(3, LogLevel.Warning, "Node {Node} is slow or down. Requests go to other nodes until it recovers")]
    public static partial void NodeSlow(this ILogger logger, NodeId node);

    [LoggerMessage(4, LogLevel.Warning, "{Operation} in bucket {Bucket} ended as {Status}: {Problem}")]
    public static partial void RequestFailed(
        this ILogger logger, string operation, string bucket, WriteStatus status, string problem);

    [LoggerMessage(5, LogLevel.Warning, "{Problem}")]
    public static partial void LoginRefused(this ILogger logger, string? problem);

    [LoggerMessage(6, LogLevel.Warning, "No node is in site '{Site}', so the client prefers no site. Set Site to one of {Sites}")]
    public static partial void UnknownSite(this ILogger logger, string site, IEnumerable<string> sites);

    [LoggerMessage(
        7, LogLevel.Warning,
        "A contact point belongs to cluster {Other}, and is ignored. This client stays with cluster {Own}. "
        + "Correct the contact points, or create a new client if the cluster was replaced")]
    public static partial void OtherCluster(this ILogger logger, ClusterId other, ClusterId own);

    [LoggerMessage(
        8, LogLevel.Information,
        "{Advertised} has not answered, so requests go through the contact point {Contact}, which may cost an extra hop")]
    public static partial void UsesContactPoint(this ILogger logger, Address advertised, Address contact);

    [LoggerMessage(9, LogLevel.Warning, "{Problem}")]
    public static partial void ClusterReplaced(this ILogger logger, string problem);
}
