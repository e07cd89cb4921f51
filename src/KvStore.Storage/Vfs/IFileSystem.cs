namespace KvStore.Storage.Vfs;

/// <summary>
/// The file system operations that the engine needs. Paths are complete, with '/' as the separator. Any call may throw
/// <see cref="StorageIOException"/>, or <see cref="DiskFullException"/> if space ran out. A failed call has no effect, except
/// that an append may be partial. Thread-safe.
/// <para>A file's bytes are durable after its <see cref="IWritableFile.Sync"/>. A created, renamed, linked or deleted name is
/// durable after <see cref="SyncDirectory"/> on its directory. Nothing else is durable.</para>
/// </summary>
internal interface IFileSystem
{
    /// <summary>Creates a file that must not exist yet and opens it for writing.</summary>
    IWritableFile Create(string path);

    /// <summary>Opens an existing file for writing at any offset, with its bytes as they are.</summary>
    IWritableFile OpenWrite(string path);

    IRandomAccessFile OpenRead(string path);

    bool Exists(string path);

    bool DirectoryExists(string path);

    /// <summary>Creates the directory and its parents, unless they exist.</summary>
    void CreateDirectory(string path);

    /// <summary>The names (not paths) in a directory, in no order.</summary>
    IReadOnlyList<string> List(string directory);

    void Delete(string path);

    /// <summary>Renames a file, atomically replacing the target if it exists.</summary>
    void Rename(string from, string to);

    /// <summary>Creates a hard link. Throws if <paramref name="to"/> exists.</summary>
    void Link(string existing, string to);

    /// <summary>Makes the names in a directory durable.</summary>
    void SyncDirectory(string directory);

    /// <summary>Takes the lock file for this process until disposed.</summary>
    /// <exception cref="StoreLockedException">Another process or store holds the lock.</exception>
    IDisposable Lock(string path);

    /// <summary>
    /// Takes a shared lock on an existing file until disposed, or until the process ends. It excludes <see cref="Lock"/> but not
    /// other shared locks, and needs only read access. The default implementation takes the exclusive lock.
    /// </summary>
    /// <exception cref="StoreLockedException">The file is locked exclusively.</exception>
    IDisposable LockShared(string path) => Lock(path);

    /// <summary>Bytes that may still be written to the file system that holds <paramref name="directory"/>.</summary>
    long FreeBytes(string directory);
}
