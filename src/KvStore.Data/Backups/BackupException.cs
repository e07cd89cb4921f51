namespace KvStore.Data.Backups;

/// <summary>A folder of backups, or a backup in it, cannot be used. The message says why, and what to do.</summary>
internal class BackupException(string message) : Exception(message)
{
    /// <summary>The problem with a manifest, without its path and without advice.</summary>
    internal string? Detail { get; init; }
}

/// <summary>Object storage has failed a request. Unlike damage, this may pass. A write may have been applied.</summary>
internal sealed class ArchiveUnavailableException(string message) : BackupException(message);

/// <summary>Another writer has taken over the archive. This one must stop.</summary>
internal sealed class WriterReplacedException(string message) : BackupException(message);
