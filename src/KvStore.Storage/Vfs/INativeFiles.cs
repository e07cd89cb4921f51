namespace KvStore.Storage.Vfs;

/// <summary>The operations of <see cref="IFileSystem"/> that differ between operating systems. Thread-safe.</summary>
internal interface INativeFiles
{
    IWritableFile Create(string path);

    IWritableFile OpenWrite(string path);

    IRandomAccessFile OpenRead(string path);

    void Delete(string path);

    void Rename(string from, string to);

    void Link(string existing, string to);

    void SyncDirectory(string directory);

    IDisposable Lock(string path, bool isShared);

    long FreeBytes(string directory) =>
        FileErrors.Wrapped("statvfs", directory, () => new DriveInfo(directory).AvailableFreeSpace);

    /// <summary>Syncs an invalid handle, and returns whether that failed as it must.</summary>
    bool ReportsFailedSync();
}
