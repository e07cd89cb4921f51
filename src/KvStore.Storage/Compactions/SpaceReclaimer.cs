using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Scheduling;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Starts a full compaction when much of the store is garbage. Other compactions are triggered by the sizes of the levels, so
/// they never run once writes have stopped. It checks every <see cref="EngineOptions.ReclaimInterval"/>, and has no timer while
/// nothing changes.
/// </summary>
internal sealed class SpaceReclaimer(
    StoreContext context, StoreViews views, CommitQueue commits, WriteAdmission admission, BackgroundWork background)
{
    /// <summary>At this share, a full compaction rewrites two bytes for each byte that it frees.</summary>
    private const double MinShare = 1.0 / 3;

    /// <summary>Garbage of fewer intervals' writes than this is left to the compactions that these writes trigger.</summary>
    private const int MinIntervalsOfWrites = 4;

    /// <summary>Allows for the error of the estimate.</summary>
    private const double SpaceMargin = 1.25;

    private long _writtenBytes;

    private enum Verdict
    {
        NotDue,
        Due,

        /// <summary>It is due once the disk has more room, which needs no write to the store.</summary>
        NoRoom,
    }

    internal void ScheduleCheck()
    {
        if (context.Options.ReclaimInterval > TimeSpan.Zero)
            context.Scheduler.After(context.Options.ReclaimInterval, JobLane.Compaction, Check);
    }

    private void Check()
    {
        long written;
        bool isRunning;
        lock (context.Gate)
        {
            if (context.Closing || context.Health.Failure is not null)
                return;
            (written, _writtenBytes) = (context.Counters.WrittenBytes - _writtenBytes, context.Counters.WrittenBytes);
            isRunning = background.FullRemainingBytes is not null;
        }

        // Read before the estimate: a snapshot that is released during it may leave garbage that the estimate did not count.
        bool hasSnapshots = context.Snapshots.Count > 0;
        Verdict verdict = isRunning || background.Damage.Count > 0
            ? Verdict.NotDue
            : Judge(Math.Max(context.Options.MemtableBytes / 32, MinIntervalsOfWrites * written));
        lock (context.Gate)
        {
            if (context.Closing)
                return;
            if (verdict == Verdict.Due)
                background.RequestFull();
            bool isUnchanged = written == 0 && context.Counters.WrittenBytes == _writtenBytes;
            if (verdict != Verdict.NoRoom && !isRunning && !hasSnapshots && isUnchanged)
                admission.OnNextWrite = ScheduleCheck;
            else
                ScheduleCheck();
        }
    }

    /// <param name="minBytes">The least garbage that is worth a full compaction, before compression.</param>
    private Verdict Judge(long minBytes)
    {
        ReadView view = views.Take();
        try
        {
            long bytes = view.Tables.All.Sum(table => table.RawBytes);
            if (bytes < minBytes)
                return Verdict.NotDue;
            SequenceNumber horizon = context.Snapshots.With(() => commits.Visible)[0];
            double share = GarbageEstimate.ShareOf(context.TableCache, view, horizon);
            return share < MinShare || share * bytes < minBytes ? Verdict.NotDue
                : HasRoom(view.Tables, share) ? Verdict.Due
                : Verdict.NoRoom;
        }
        catch (StorageException)
        {
            // A full compaction could not read this table either. Reads and other compactions report the failure.
            return Verdict.NotDue;
        }
        finally
        {
            view.Release();
        }
    }

    /// <summary>Whether the output of each step fits on the disk. It exceeds neither the input nor all live data.</summary>
    private bool HasRoom(TableSet tables, double garbageShare)
    {
        EngineOptions options = context.Options;
        long step = Math.Max(tables.BytesOf(0) + tables.BytesOf(1), (options.LevelMultiplier + 2) * options.TargetTableBytes);
        double live = (1 - garbageShare) * tables.All.Sum(table => table.FileSize);
        return context.Files.FreeBytes(context.Directory) >= SpaceMargin * Math.Min(step, live);
    }
}
