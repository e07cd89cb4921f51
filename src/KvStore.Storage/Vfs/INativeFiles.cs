namespace KvStore.Storage.Vfs;

/// <summary>
/// The operations of <see cref="IFileSystem"/> that differ between operating systems. Thread-safe.
/// <para>Invariant: an error names Linux's call on every system, because the engine decides by
/// <see cref="StorageIOException.Operation"/> whether it may go on.</para>
/// <para>It is not asserted. <c>FileSystemSpec</c> checks it.</para>
/// </summary>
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
