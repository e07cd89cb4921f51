using KvStore.Client.Diagnostics;
using KvStore.Core.Identity;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Connection;

/// <summary>Keeps a client with the first cluster that it has reached. Owned by the client's actor; not thread-safe.</summary>
internal sealed class ClusterBinding(ILogger logger)
{
    private readonly HashSet<ClusterId> _reported = [];
    private ClusterId? _own;

    /// <summary>Returns whether the client may use a ring of this cluster. Warns once of each other cluster.</summary>
    public bool Admits(ClusterId cluster)
    {
        _own ??= cluster;
        if (cluster == _own) return true;
        var isNew = _reported.Add(cluster);
        if (isNew) logger.OtherCluster(cluster, _own.Value);
        return false;
    }
}
