using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Persistence.Storage;

namespace KvStore.Persistence.Projections;

/// <summary>
/// What imports, restores and rewinds have done to the offsets of a projection's index. Offsets are otherwise consecutive, so any
/// other gap is a deleted event. Thread-safe.
/// </summary>
/// <param name="journal">The journal.</param>
/// <param name="index">The index.</param>
/// <param name="floor">The offset above which the index continued after the last restore; 0 if there was none.</param>
/// <param name="restoredTo">The index's last offset in that backup; null if the backup did not have the index.</param>
/// <param name="lostOffset">The position's offset if a physical restore or a rewind has taken its event away; or null.</param>
internal sealed class IndexHistory(OpenJournal journal, Key index, long floor, long? restoredTo, long? lostOffset)
{
    private const string AheadOfBackup =
        "The journal was restored from a backup that does not reach the projection's offset, so the keys may include events "
        + "that are lost.";

    /// <summary>The position must be read first, or it could pass the index's last offset in the meantime.</summary>
    public static async Task<IndexHistory> Read(OpenJournal journal, Key index, ProjectionPosition position)
    {
        var rows = await journal.Reader.Get(journal.Slice(0), JournalKeys.OffsetFloor, JournalKeys.RestoredTo(index));
        var floor = JournalKeys.ReadCounter(rows[0]);
        var isRestored = floor > ImportEndOf(journal.Layout);
        long? restoredTo = rows[1] is { } row ? JournalKeys.ReadCounter(row) : null;
        long? lostOffset = await IsLost(journal, index, position, floor) ? position.Offset : null;
        return new IndexHistory(journal, index, isRestored ? floor : 0, restoredTo, lostOffset);
    }

    /// <summary>Returns a position in the present journal. A new pass does not expect events that are deleted.</summary>
    public async Task<ProjectionPosition> Adopt(ProjectionPosition position)
    {
        var beginsPass = position.CheckedTo is null || (position.Offset == 0 && position.Journal != journal.Identity);
        return position with
        {
            Journal = journal.Identity,
            Rewind = await LastRewind(),
            LostOffset = lostOffset ?? position.LostOffset,
            CheckedTo = beginsPass ? await journal.Reader.LastOffset(index) : position.CheckedTo,
        };
    }

    /// <summary>Returns the defect of a projection that may have handled events that are now lost, or null.</summary>
    public async Task<string?> FindLostEvents(ProjectionPosition position)
    {
        if (position.Offset == 0) return null;
        var precedesRestore = position.Journal != journal.Identity && position.Passed < floor;
        // A position of 0.5.0 may follow a restore by that release, which did not record where the indexes ended.
        var isAhead = restoredTo is { } end ? position.Offset > end : position.Journal is not null;
        if (precedesRestore && isAhead) return AheadOfBackup;
        var isRewound = position.CheckedTo is not null && await LastRewind() is { } rewind && rewind != position.Rewind;
        if (isRewound)
            return "kv recover has rewound a part of the journal, so the keys may include events that are lost, or include some "
                + "twice.";
        var isUnreported = lostOffset == position.Offset && position.LostOffset != lostOffset;
        return isUnreported ? AheadOfBackup : null;
    }

    /// <summary>Returns the defect of a projection that passes a gap, or null if the gap never had an event.</summary>
    /// <param name="after">The offset before the gap.</param>
    /// <param name="through">The last offset of the gap.</param>
    public async Task<string?> FindMissedEvents(long after, long through)
    {
        // Imported events have the gaps of their SQL orderings.
        after = Math.Max(after, ImportEndOf(journal.Layout));
        var skippedByRestore = new OffsetJump(restoredTo ?? 0, floor).CountWithin(after, through);
        var missing = through - after - skippedByRestore;
        if (missing <= 0) return null;
        if (missing <= (await journal.Reader.Offsets(index)).CountSkipped(after, through)) return null;
        return $"Events with offsets from {after + 1} to {through} were deleted before the projection handled them, so the keys "
            + "lack their effects. A rebuild cannot bring them back. Let actors delete only events that have been handled.";
    }

    private static long ImportEndOf(JournalLayout layout) =>
        layout.ImportedTo > 0 ? ImportedIndexRow.EndOf(layout.ImportedTo) : 0;

    private static async Task<bool> IsLost(OpenJournal journal, Key index, ProjectionPosition position, long floor)
    {
        if (position.Offset <= floor) return false;
        if (position.Journal is { } origin && !await journal.Continues(origin, position.Offset)) return false;
        var issued = await journal.Reader.Offsets(index);
        if (position.Offset <= issued.Last) return issued.HasSkipped(position.Offset);

        // The index jumps only with its next event.
        return (await journal.Client.RequireRing(isFresh: true, CancellationToken.None)).HasLogFloors;
    }

    /// <summary>Returns the epoch of the last rewind of the index or of a slice, or null.</summary>
    private async Task<string?> LastRewind()
    {
        var ring = await journal.Client.RequireRing(isFresh: false, CancellationToken.None);
        if (ring.Rewinds.Count == 0) return null;
        var keys = Enumerable.Range(0, journal.Layout.Slices).Select(journal.Slice)
            .Append(new BucketKey(journal.Store.Bucket, index));
        var rewinds = keys.Select(key => ring.Rewinds.Of(ring.PartitionOf(key))).OfType<RewoundLogs>();
        return rewinds.MaxBy(rewind => rewind.Epoch)?.Epoch.ToString();
    }
}
