namespace KvStore.Data.Backups;

/// <summary>What <see cref="BackupWriter.Prune"/> did, by backup name.</summary>
/// <param name="Removed">The backups that were deleted, oldest first.</param>
/// <param name="InUse">The backups that were due for removal but stay, because a <see cref="BackupLease"/> holds them.</param>
/// <param name="Unreadable">The backups whose manifest cannot be read. They stay, and no data file is deleted.</param>
internal sealed record PruneResult(IReadOnlyList<string> Removed, IReadOnlyList<string> InUse, IReadOnlyList<string> Unreadable);
