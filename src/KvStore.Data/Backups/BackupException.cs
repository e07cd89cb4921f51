namespace KvStore.Data.Backups;

/// <summary>A folder of backups, or a backup in it, cannot be used. The message says why, and what to do.</summary>
public sealed class BackupException(string message) : Exception(message);
