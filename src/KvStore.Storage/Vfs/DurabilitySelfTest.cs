namespace KvStore.Storage.Vfs;

/// <summary>
/// Verifies, once per process and before the first store opens, that a failed sync is reported and that a directory can be
/// synced. A runtime or C library without these properties would silently lose acknowledged writes.
/// </summary>
internal static class DurabilitySelfTest
{
    /// <exception cref="StorageException">Sync errors are hidden here, or directories cannot be synced.</exception>
    public static void Run(string directory)
    {
        if (!RealFileSystem.Instance.Native.ReportsFailedSync())
        {
            throw new StorageException(
                "The durability self-test failed: a sync of a bad descriptor reported success, " +
                "so a failing disk would go undetected. No store was opened; run on another system or C library.");
        }

        RealFileSystem.Instance.SyncDirectory(directory);
    }
}
