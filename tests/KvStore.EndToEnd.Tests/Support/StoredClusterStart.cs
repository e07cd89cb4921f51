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

        /// <summary>Starts a new cluster from a backup of an earlier release, which <paramref name="unpack"/> provides.</summary>
        public static Task<RealCluster> RestoredFrom(StoredCluster stored, Action<string> unpack) => ProcessCluster.Started(
            new RealCluster(stored.Nodes, StoredCluster.PortOffset) { Variables = stored.Variables },
            async cluster =>
            {
                var backup = Directory.CreateTempSubdirectory("kv-stored-").FullName;
                unpack(backup);
                var ended = await cluster.Kv(
                    "up", "--restore", backup, "--port-offset", $"{StoredCluster.PortOffset}", "--detach", "--yes");
                Directory.Delete(backup, recursive: true);
                ended.EnsureRestored(stored, "kv up");
            });
    }

    /// <summary>Checks the exit code of a restore, which is 4 if the backup was taken during the import of a journal.</summary>
    public static void EnsureRestored(this Ended ended, StoredCluster stored, string command)
    {
        if (!stored.HasUnfinishedImport)
        {
            ended.EnsureSuccess(command);
            return;
        }

        Assert.True(ended.ExitCode == 4, $"{command} ended with exit code {ended.ExitCode}: {ended.Errors}");
        Assert.Contains("the journal in bucket 'journal-sql' was being imported", ended.Errors, StringComparison.Ordinal);
    }
}
