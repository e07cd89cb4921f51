using KvStore.Backups.Full;
using KvStore.Storage;

namespace KvStore.Backups.Restore;

/// <summary>The nodes' disks that a restore reads, as <see cref="CutReplay"/> has rebuilt them.</summary>
/// <param name="manifest">The ring, the copies and the doubts, as of the restored moment.</param>
/// <param name="open">Opens a copy for reading, or throws a <see cref="StorageException"/> if it is damaged.</param>
internal sealed class SavedCluster(BackupManifest manifest, Func<NodeCopy, LsmStore> open) : IDisposable
{
    public BackupManifest Manifest => manifest;

    /// <summary>The time that was chosen from the logs; null for a named backup.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The time that the disks show. A backup's cut is later than its start.</summary>
    public DateTimeOffset Time => At ?? manifest.Time;

    /// <inheritdoc cref="ReplayOptions.IsSingleThreaded"/>
    public bool IsSingleThreaded { get; init; }

    /// <summary>Protect the files that are read in place. This object releases them.</summary>
    public IReadOnlyList<BackupLease> Leases { get; init; } = [];

    public LsmStore Open(NodeCopy copy) => open(copy);

    public void Dispose()
    {
        foreach (var lease in Leases) lease.Dispose();
    }
}
