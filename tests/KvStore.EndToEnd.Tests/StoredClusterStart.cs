using KvStore.Releases;

namespace KvStore.EndToEnd;

/// <summary>Runs the stored clusters of earlier releases.</summary>
internal static class StoredClusterStart
{
    extension(RealCluster)
    {
        /// <summary>Starts a cluster from the data of an earlier release, as an operator would after an upgrade.</summary>
        public static Task<RealCluster> Of(StoredCluster stored) => ProcessCluster.Started(
            new RealCluster(stored.Nodes, StoredCluster.PortOffset) { Variables = stored.Variables },
            cluster =>
            {
                stored.UnpackTo(cluster.Folder);
                return cluster.Up();
            });
    }
}
