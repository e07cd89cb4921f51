namespace KvStore.Storage;

/// <summary>
/// A failure of the environment or the data. Every exception that the engine throws deliberately derives from it, except for
/// invalid arguments (<see cref="ArgumentException"/>). Expected outcomes (absent, busy, disk full on a write) are results, not
/// exceptions.
/// </summary>
public class StorageException : Exception
{
    public StorageException(string message)
        : base(message)
    {
    }

    public StorageException(string message, Exception inner)
        : base(message, inner)
    {
    }
}

/// <summary>Bytes on disk differ from what was written. They were not used, and nothing was changed.</summary>
public sealed class CorruptionException(string file, long offset, string detail)
    : StorageException(
        $"{file} is damaged at offset {offset}: {detail}. "
        + "Nothing was changed; recover the data from a replica or a backup.")
{
    public string File { get; } = file;

    public long Offset { get; } = offset;

    public string Detail { get; } = detail;
}

/// <summary>A file is not in this engine's format, or was written by a newer release.</summary>
internal sealed class UnsupportedFormatException(string file, string detail)
    : StorageException($"{file} cannot be read: {detail}. Nothing was changed.")
{
    public string File { get; } = file;
}

/// <summary>The operating system refused a call on a file.</summary>
internal class StorageIOException(string operation, string path, int errno, string detail)
    : StorageException($"{operation} of {path} failed: {detail} (errno {errno}).")
{
    public string Operation { get; } = operation;

    public string Path { get; } = path;

    /// <summary>The C library's error number, or the system error code on Windows.</summary>
    public int Errno { get; } = errno;
}

/// <summary>A call on a file failed because no space is left.</summary>
internal sealed class DiskFullException(string operation, string path, int errno, string detail)
    : StorageIOException(operation, path, errno, detail);

/// <summary>Another process, or another store in this one, has the directory open.</summary>
public sealed class StoreLockedException : StorageException
{
    /// <summary>Creates the exception for a lock file.</summary>
    public StoreLockedException(string path)
        : base($"{path} is locked by another process. Nothing was changed; stop that process or use another directory.")
    {
    }

    /// <summary>Adds the advice of a caller that knows where the directory is configured.</summary>
    internal StoreLockedException(StoreLockedException locked, string advice) : base($"{locked.Message} {advice}")
    {
    }
}

/// <summary>
/// The store has stopped, because further writes could not be trusted. Reads may continue. Every write is refused until the store
/// is reopened, which recovers the durable data.
/// </summary>
public sealed class StoreFailedException(string detail, Exception cause)
    : StorageException($"The store has stopped: {detail}. This write was not acknowledged; close and open the store to recover.",
        cause)
{
    public string Detail { get; } = detail;
}

/// <summary>A key is empty or longer than the store allows. Nothing was changed.</summary>
internal sealed class InvalidKeyException(string message) : ArgumentException(message);

/// <summary>A value or a batch is larger than the store allows. Nothing was changed.</summary>
internal sealed class TooLargeException(string message) : ArgumentException(message);

/// <summary>The directory holds no store, and the options do not allow creating one.</summary>
internal sealed class StoreMissingException(string directory)
    : StorageException($"{directory} holds no store. Nothing was changed; give the right directory, or allow a new one.");

/// <summary>The path of a store is a file, or cannot be a directory.</summary>
internal sealed class NotADirectoryException(string path)
    : StorageException($"{path} is not a directory. Nothing was changed; give a directory.");
