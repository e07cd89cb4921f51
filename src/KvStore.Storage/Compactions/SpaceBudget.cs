using KvStore.Storage.Commits;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Decides which background work the disk has room for. Work that runs out of space makes concurrent writes fail, and then frees
/// its output again, so writes would alternate between success and failure. Used under the store's gate.
/// <para>Invariants:
/// 1. A merge starts only if its largest possible output fits beside those of the running ones, and beside the flushes.
/// 2. Work that has run out of space is not repeated at once.</para>
/// <para>Free space changes at any moment, so they are not asserted. <c>NearlyFullDiskSpec</c> and <c>DiskFullSpec</c> check
/// them.</para>
/// </summary>
internal sealed class SpaceBudget(StoreContext context, StoreViews views, DiskSpace space)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200), LongestPause = TimeSpan.FromMinutes(1);

    private TimeSpan _pause = FirstPause;
    private TimeSpan _pausedUntil;

    /// <summary>The free bytes at which a flush that did not fit is attempted again; 0 if none has failed.</summary>
    private long _flushNeeds;

    /// <summary>The bytes that a new merge may write. One memtable is left for the writes that arrive meanwhile.</summary>
    internal long ForMerge => ForPurge - (space.IsFull ? 0 : context.Options.MemtableBytes);

    /// <summary>The bytes that a <see cref="TablePurge"/> may write. It is brief, and frees more than it takes.</summary>
    internal long ForPurge => space.UnclaimedBytes - views.ImmutableBytes;

    /// <summary>Whether compactions wait because one has run out of space.</summary>
    internal bool IsPaused => context.Scheduler.Now < _pausedUntil;

    /// <summary>Whether the next flush has run out of space, and would do so again.</summary>
    internal bool IsFlushBlocked => _flushNeeds > 0 && space.FreeBytes < _flushNeeds;

    internal bool Fits(Compaction compaction) => compaction.MaxOutputBytes == 0 || compaction.MaxOutputBytes <= ForMerge;

    /// <summary>The free space showed room for it, so another program or a quota is the cause, which may last.</summary>
    internal void OnCompactionOutOfSpace()
    {
        _pausedUntil = context.Scheduler.Now + _pause;
        _pause = 2 * _pause < LongestPause ? 2 * _pause : LongestPause;
    }

    internal void OnMerged() => _pause = FirstPause;

    /// <summary>Compression makes the size of a flush unknown. It is above what was free, and about a memtable at most.</summary>
    internal void OnFlushOutOfSpace(long memtableBytes) =>
        _flushNeeds = Math.Min(memtableBytes, Math.Min(space.FreeBytes, memtableBytes) + (memtableBytes / 8));

    internal void OnFlushed() => _flushNeeds = 0;
}
