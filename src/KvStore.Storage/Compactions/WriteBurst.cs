using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Keeps data in level 0 while memtables fill in quick succession. Each compaction into level 1 would compress that level again,
/// only to be repeated seconds later. Level 0 is instead merged within itself, with the codec of flushes, and moves down once: at
/// the end of the burst, or when it has the size of level 1. Used under the store's gate.
/// <para>Invariant: a merge within level 0 takes the newest tables, so no older entry ends up above a newer one.</para>
/// <para>A flush can add a newer table at any moment, so this is not asserted. <c>WriteBurstSpec</c> checks the merges.</para>
/// </summary>
internal sealed class WriteBurst(EngineOptions options)
{
    private TimeSpan? _lastFlush, _endsAt;
    private bool _hasMerged;

    /// <summary>The most tables at which compactions still yield to other work.</summary>
    private int MaxTables => (options.Level0CompactionTrigger + options.Level0SlowdownTrigger - 1) / 2;

    /// <summary>Returns whether the flush begins or prolongs a burst. A checkpoint's small flush does neither.</summary>
    internal bool OnFlushed(long memtableBytes, TimeSpan now)
    {
        if (memtableBytes < options.MemtableBytes / 2)
            return false;
        _endsAt = now - _lastFlush < options.BurstPause ? now + options.BurstPause : null;
        _lastFlush = now;
        return _endsAt is not null;
    }

    /// <summary>Returns whether the burst decides about level 0, and then the compaction that is due there, if any.</summary>
    internal bool Decides(TableSet tables, IReadOnlySet<FileNumber> busy, TimeSpan now, out Compaction? due)
    {
        due = null;
        TableInfo[] level0 = tables.Levels[0];
        bool isOn = now < _endsAt;
        _hasMerged &= level0.Length > 0;
        if (level0.Length == 0 || !(isOn || _hasMerged))
            return false;
        TableInfo[] newest = [.. level0.TakeWhile(table => !busy.Contains(table.Number))];
        if (newest.Length == level0.Length)
        {
            Compaction down = CompactionPicker.Build(tables, 0, 1, CompactionPicker.OldestOfLevel0(tables));
            // Ascending keys move down without being rewritten.
            if (down.Kind == CompactionKind.Move && !_hasMerged)
                return false;
            if ((!isOn || tables.BytesOf(0) >= options.LevelBaseBytes) && !down.All.Any(table => busy.Contains(table.Number)))
            {
                due = down with { Kind = CompactionKind.Merge };
                _hasMerged = false;
                return true;
            }
        }

        if (level0.Length >= MaxTables && newest.Length > 2)
        {
            due = CompactionPicker.Build(tables, 0, 0, OfSimilarSize(newest)) with { IsShortLived = true };
            _hasMerged = true;
        }
        return true;
    }

    /// <summary>Omits the oldest table while it is over twice as large as the average of the newer ones.</summary>
    private static TableInfo[] OfSimilarSize(TableInfo[] newestFirst) =>
        newestFirst is [.. { Length: > 1 } newer, var oldest] && oldest.RawBytes > 2 * newer.Average(table => table.RawBytes)
            ? OfSimilarSize(newer)
            : newestFirst;
}
