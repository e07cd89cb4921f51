using KvStore.Storage.Commits;
using KvStore.Storage.Scheduling;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Compacts a range whose dead entries slow its scans, such as the head of a queue. It waits until the scans have wasted about as
/// much time as the compaction takes, so compacting never costs much more than leaving the entries would. Thread-safe.
/// </summary>
internal sealed class DeadRangeReclaimer(
    StoreContext context, StoreViews views, CommitQueue commits, WriteAdmission admission, BackgroundWork background)
{
    /// <summary>A compaction rewrites about this many bytes in the time in which a scan steps over one entry.</summary>
    private const int BytesPerStep = 8;

    /// <summary>What the syncs of a flush and a compaction cost, however small their tables are.</summary>
    private const long FixedBytes = 1 << 20;

    private const int MaxRanges = 64;

    private readonly Lock _lock = new();
    private readonly List<DeadRange> _ranges = [];

    /// <param name="skipped">What one scan has stepped over. The reclaimer takes it over.</param>
    /// <param name="view">The view that the scan has read.</param>
    internal void OnScanned(DeadRange skipped, ReadView view)
    {
        if (context.Options.ReclaimInterval == TimeSpan.Zero)
            return;
        lock (_lock)
        {
            foreach (DeadRange earlier in _ranges.FindAll(skipped.Overlaps))
            {
                skipped.Add(earlier);
                _ranges.Remove(earlier);
            }

            if (skipped.Steps * BytesPerStep < BytesToRewrite(skipped, view))
            {
                Remember(skipped);
                return;
            }
        }

        // The scan's thread must not wait for the gate or for a new log segment.
        context.Enqueue(JobLane.Flush, () => Start(skipped));
    }

    /// <summary>The memtables and levels 0 and 1 are rewritten whole, because their tables span most keys.</summary>
    private static long BytesToRewrite(DeadRange range, ReadView view)
    {
        long bytes = FixedBytes + view.Immutables.Append(view.Active).Sum(memtable => memtable.ReservedBytes);
        for (int level = 0; level < view.Tables.Depth; level++)
        {
            var tables = level <= 1 ? view.Tables.Levels[level] : view.Tables.Overlapping(level, range.First, range.Last);
            bytes += tables.Sum(table => table.RawBytes);
        }

        return bytes;
    }

    private void Remember(DeadRange range)
    {
        if (_ranges.Count == MaxRanges)
            _ranges.Remove(_ranges.MinBy(one => one.Steps)!);
        _ranges.Add(range);
    }

    /// <summary>If the store is busy, nothing is started. Further scans then make the range due again.</summary>
    private void Start(DeadRange range)
    {
        try
        {
            lock (context.Gate)
            {
                bool isBusy = views.ImmutableCount > 0 || background.IsShortOfSpace || background.IsCompactingRange;
                if (isBusy || context.Closing || context.Health.Failure is not null)
                    return;

                // The newest tombstones are in the memtable.
                if (views.Active.Count == 0 || admission.TryRotate())
                    background.BeginRange(range.First, range.Last);
            }
        }
        catch (StoreFailedException)
        {
            commits.NotifyWaitersIfFailed();
        }
    }
}
