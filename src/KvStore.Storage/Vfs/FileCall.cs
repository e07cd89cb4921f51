namespace KvStore.Storage.Vfs;

/// <summary>The operations of a file system.</summary>
internal enum FileOperation
{
    Create,
    OpenWrite,
    OpenRead,
    Exists,
    CreateDirectory,
    List,
    Delete,
    Rename,
    Link,
    SyncDirectory,
    Lock,
    FreeBytes,
    Write,
    Sync,
    SetLength,
    Allocate,
    Read,
    Length,
}

/// <summary>One call, numbered from 1 in the order in which they were made.</summary>
internal readonly record struct FileCall(long Number, FileOperation Operation, string Path)
{
    /// <summary>Whether the call changes anything on disk or makes it durable.</summary>
    public bool Changes =>
        Operation is not (FileOperation.Exists or FileOperation.OpenRead or FileOperation.OpenWrite or FileOperation.List
        or FileOperation.FreeBytes or FileOperation.Read or FileOperation.Length or FileOperation.Lock);
}

/// <summary>A fault to inject into a call.</summary>
internal enum Fault
{
    None,

    /// <summary>Fails with EIO and does nothing.</summary>
    IOError,

    /// <summary>Fails with ENOSPC and does nothing.</summary>
    NoSpace,

    /// <summary>A write stores half of its bytes and then fails with ENOSPC.</summary>
    ShortWrite,

    /// <summary>A read returns one flipped bit.</summary>
    BitFlip,
}
