using KvStore.Storage.Format;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Commits;

/// <summary>
/// Handles a full disk. A reserve file of <see cref="EngineOptions.ReserveBytes"/> holds space back. When a write or a flush runs
/// out of space, the file is deleted, writes other than deletes are refused, and background work continues in the released space.
/// Thread-safe.
/// <para>Invariant: writes resume only if the recreated reserve leaves room for them, beyond what flushes and running compactions
/// will take. They would otherwise be refused again at once.</para>
/// <para>Free space changes at any moment, so this is not asserted. <c>NearlyFullDiskSpec</c> checks it.</para>
/// </summary>
internal sealed class DiskSpace(StoreContext context)
{
    private const long NeededToOpen = 1 << 20;
    private static readonly TimeSpan ResetScan = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private volatile bool _full;
    private long _claimedBytes;

    /// <summary>Called when enough space may be available again.</summary>
    internal Action? Regained { get; set; }

    /// <summary>Returns the bytes of the memtables that wait for their flush. It takes the store's gate.</summary>
    internal Func<long> UnflushedBytes { get; set; } = () => 0;

    internal bool IsFull => _full;

    /// <summary>Unlimited if the system cannot tell, so that work is attempted and reports its own failure.</summary>
    internal long FreeBytes
    {
        get
        {
            try
            {
                return context.Files.FreeBytes(context.Directory);
            }
            catch (StorageIOException)
            {
                return long.MaxValue;
            }
        }
    }

    /// <summary>The free bytes that no running compaction may need.</summary>
    internal long UnclaimedBytes => FreeBytes - Interlocked.Read(ref _claimedBytes);

    private long NeededToResume
    {
        get
        {
            long reserve = context.Options.ReserveBytes;
            return Math.Max(reserve + Math.Max(reserve, context.Options.MemtableBytes), NeededToOpen);
        }
    }

    private string ReservePath => context.PathOf(FileNames.Reserve);

    /// <summary>
    /// Deletes the reserve before a store is opened if other programs have filled the disk, because opening needs space.
    /// </summary>
    internal static void LetGoIfShort(IFileSystem files, string directory)
    {
        if (files.Exists($"{directory}/{FileNames.Reserve}") && files.FreeBytes(directory) < NeededToOpen)
            LetGo(files, directory);
    }

    /// <summary>Deletes the reserve of a store that is not open, or is about to close. Returns false if it has none.</summary>
    internal static bool LetGo(IFileSystem files, string directory)
    {
        string reserve = $"{directory}/{FileNames.Reserve}";
        if (!files.Exists(reserve))
            return false;
        files.Delete(reserve);
        return true;
    }

    /// <summary>Creates the reserve if it is missing or short. A disk without room for it counts as full.</summary>
    internal void Open()
    {
        try
        {
            MakeReserve();
        }
        catch (DiskFullException)
        {
            NoteFull();
        }
    }

    /// <summary>Sets bytes aside for a compaction that starts, until <see cref="Release"/>.</summary>
    internal void Claim(long bytes) => Interlocked.Add(ref _claimedBytes, bytes);

    internal void Release(long bytes) => Interlocked.Add(ref _claimedBytes, -bytes);

    /// <summary>For work that has run out of space and deleted its output: writes go on if that has left room for them.</summary>
    internal void NoteFullIfShort()
    {
        if (FreeBytes < NeededToResume)
            NoteFull();
    }

    internal void NoteFull()
    {
        lock (_lock)
        {
            if (_full)
                return;
            _full = true;
            DropReserve();
        }

        context.After(ResetScan, JobLane.Flush, Look);
    }

    private void Look()
    {
        if (context.Closing)
            return;
        context.Retention.TryFreeSpace();
        try
        {
            if (UnclaimedBytes - UnflushedBytes() >= NeededToResume)
            {
                lock (_lock)
                {
                    MakeReserve();
                    _full = false;
                }
            }
        }
        catch (StorageIOException)
        {
            DropReserve();
        }

        Regained?.Invoke();
        if (_full)
            context.After(ResetScan, JobLane.Flush, Look);
    }

    private void MakeReserve()
    {
        if (context.Options.ReserveBytes == 0 || HasWholeReserve())
            return;
        DropReserve();
        using IWritableFile file = context.Files.Create(ReservePath);
        try
        {
            file.Allocate(context.Options.ReserveBytes);
        }
        catch
        {
            DropReserve();
            throw;
        }
    }

    /// <summary>The file is never synced, so a power failure can leave it empty.</summary>
    private bool HasWholeReserve()
    {
        if (!context.Files.Exists(ReservePath))
            return false;
        using IRandomAccessFile file = context.Files.OpenRead(ReservePath);
        return file.Length >= context.Options.ReserveBytes;
    }

    private void DropReserve()
    {
        try
        {
            if (context.Files.Exists(ReservePath))
                context.Files.Delete(ReservePath);
        }
        catch (StorageIOException)
        {
            // The space stays unavailable; the next check tries again.
        }
    }
}
