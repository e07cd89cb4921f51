using KvStore.Storage.Format;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Commits;

/// <summary>
/// Handles a full disk. A reserve file of <see cref="EngineOptions.ReserveBytes"/> holds space back. When a write, flush or
/// compaction runs out of space, the file is deleted, writes other than deletes are refused, and background work continues in the
/// released space. Once twice the reserve is free, the file is recreated and writes resume. Thread-safe.
/// </summary>
internal sealed class DiskSpace(StoreContext context)
{
    private const long NeededToOpen = 1 << 20;
    private static readonly TimeSpan ResetScan = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private volatile bool _full;

    /// <summary>Called when enough space may be available again.</summary>
    internal Action? Regained { get; set; }

    internal bool IsFull => _full;

    private string ReservePath => context.PathOf(FileNames.Reserve);

    /// <summary>
    /// Deletes the reserve before a store is opened if other programs have filled the disk, because opening needs space.
    /// </summary>
    internal static void LetGoIfShort(StoreContext context)
    {
        string reserve = context.PathOf(FileNames.Reserve);
        if (context.Files.Exists(reserve) && context.Files.FreeBytes(context.Directory) < NeededToOpen)
            context.Files.Delete(reserve);
    }

    /// <summary>Creates the reserve if it is missing. A disk without room for it counts as full from the start.</summary>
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

    internal void NoteFull()
    {
        lock (_lock)
        {
            if (_full)
                return;
            _full = true;
            DropReserve();
        }

        context.Scheduler.After(ResetScan, JobLane.Flush, Look);
    }

    private void Look()
    {
        if (context.Closing)
            return;
        context.Retention.TryFreeSpace();
        try
        {
            if (context.Files.FreeBytes(context.Directory) >= Math.Max(2 * context.Options.ReserveBytes, 1 << 20))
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
            context.Scheduler.After(ResetScan, JobLane.Flush, Look);
    }

    private void MakeReserve()
    {
        if (context.Options.ReserveBytes == 0 || context.Files.Exists(ReservePath))
            return;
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
