using KvStore.Storage.Vfs;

namespace KvStore.Backups.Restore;

/// <summary>Where and how a cut is replayed. The caller deletes the directory afterwards.</summary>
internal sealed record ReplayOptions(IFileSystem Scratch, string Directory)
{
    /// <summary>Whether everything runs on the caller's thread, as the simulator requires.</summary>
    public bool IsSingleThreaded { get; init; }

    public long MaxMemtableBytes { get; init; } = 32 << 20;

    /// <summary>Receives the bytes that have been read, and their total. Calls do not overlap.</summary>
    public Action<long, long>? Progress { get; init; }
}
