using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Scheduling;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Starts a full compaction when much of the store is garbage. Other compactions are triggered by the sizes of the levels, so
/// they never run once writes have stopped. On a disk that is short of space, a little garbage is enough. It checks every
/// <see cref="EngineOptions.ReclaimInterval"/>, and has no timer while nothing changes.
/// </summary>
internal sealed class SpaceReclaimer(
    StoreContext context, StoreViews views, CommitQueue commits, WriteAdmission admission, BackgroundWork background,
    DiskSpace space)
{
    /// <summary>At this share, a full compaction rewrites two bytes for each byte that it frees.</summary>
    private const double MinShare = 1.0 / 3;

    /// <summary>The least share on a disk that is short of space.</summary>
    private const double MinShareWhenShort = 1.0 / 20;

    /// <summary>Garbage of fewer intervals' writes than this is left to the compactions that these writes trigger.</summary>
    private const int MinIntervalsOfWrites = 4;

    private readonly RangeReclaimer _ranges = new(context, views, commits, admission, background);
    private long _writtenBytes;

    /// <summary>The free bytes when it last requested a compaction.</summary>
    private long _freeAtRequest;

    internal void ScheduleCheck()
    {
        if (context.Options.ReclaimInterval > TimeSpan.Zero)
            context.After(context.Options.ReclaimInterval, JobLane.Compaction, Check);
    }

    private void Check()
    {
        long written;
        bool isRunning, wasAbandoned, isShort;
        lock (context.Gate)
        {
            if (context.Closing || context.Health.Failure is not null)
                return;
            written = context.Counters.WrittenBytes - _writtenBytes;
            _writtenBytes = context.Counters.WrittenBytes;
            isRunning = background.FullRemainingBytes is not null;
            wasAbandoned = background.IsFullAbandoned;
            isShort = background.IsShortOfSpace;
        }

        // Read before the estimate: a snapshot that is released during it may leave garbage that the estimate did not count.
        bool hasSnapshots = context.Snapshots.Count > 0;
        // The garbage of deleted ranges would otherwise start a full compaction, which rewrites all other tables.
        isRunning |= _ranges.Run();
        bool isDue = !isRunning && background.Damage.Count == 0 && HasGarbage(isShort, written);
        long free = isDue ? space.FreeBytes : 0;
        // Without further deletes or more space, the last attempt would only be repeated.
        bool lacksRoom = wasAbandoned && written == 0 && free <= _freeAtRequest;
        lock (context.Gate)
        {
            if (context.Closing)
                return;
            if (isDue && !lacksRoom)
            {
                _freeAtRequest = free;
                background.RequestFull();
            }

            bool isUnchanged = written == 0 && context.Counters.WrittenBytes == _writtenBytes;
            if (!isDue && !isRunning && !hasSnapshots && isUnchanged)
                admission.OnNextWrite = ScheduleCheck;
            else
                ScheduleCheck();
        }
    }

    /// <summary>Whether there is enough garbage for a full compaction.</summary>
    private bool HasGarbage(bool isShort, long written)
    {
        long minBytes = Math.Max(context.Options.MemtableBytes / 32, isShort ? 0 : MinIntervalsOfWrites * written);
        ReadView view = views.Take();
        try
        {
            long bytes = view.Tables.All.Sum(table => table.RawBytes);
            if (bytes < minBytes)
                return false;
            SequenceNumber horizon = context.Snapshots.With(() => commits.Visible)[0];
            double share = GarbageEstimate.ShareOf(context.TableCache, view, horizon);
            return share >= (isShort ? MinShareWhenShort : MinShare) && share * bytes >= minBytes;
        }
        catch (StorageException)
        {
            // A full compaction could not read this table either. Reads and other compactions report the failure.
            return false;
        }
        finally
        {
            view.Release();
        }
    }
}
