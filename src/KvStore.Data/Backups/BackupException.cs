namespace KvStore.Data.Backups;

/// <summary>A folder of backups, or a backup in it, cannot be used. The message says why, and what to do.</summary>
internal sealed class BackupException(string message) : Exception(message)
{
    /// <summary>The problem with a manifest, without its path and without advice.</summary>
    internal string? Detail { get; init; }
}
