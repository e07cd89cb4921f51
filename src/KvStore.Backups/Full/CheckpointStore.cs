using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>Opens an engine checkpoint as a read-only store.</summary>
internal static class CheckpointStore
{
    public static bool IsFileName(string name) =>
        FileNames.TryParse(name, out var kind, out _)
        && kind is StoreFileKind.Table or StoreFileKind.Manifest or StoreFileKind.Current;

    public static bool IsTable(string name) => FileNames.TryParse(name, out var kind, out _) && kind == StoreFileKind.Table;

    /// <summary>
    /// Opens a checkpoint for one thread. It uses little memory and few descriptors, because those of all nodes may be open at
    /// once.
    /// </summary>
    public static LsmStore Open(string directory, IFileSystem files) => LsmStore.Open(directory, new EngineOptions
    {
        CreateIfMissing = false,
        FileSystem = new OverlayFileSystem(files),
        Scheduler = () => new ManualScheduler(),
        ReserveBytes = 0,
        MemtableBytes = 64 << 10,
        BlockCacheBytes = 8 << 20,
        MaxOpenTables = 64,
    });
}
