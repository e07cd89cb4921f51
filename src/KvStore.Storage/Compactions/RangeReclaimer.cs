using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Memory;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Frees the space of deleted key ranges without a full compaction. Between two <see cref="KeyBoundaries"/>, the deep levels have
/// whole tables, which a manifest edit drops, so only level 1 is rewritten. Owned by the <see cref="SpaceReclaimer"/>, whose
/// checks run one at a time.
/// <para>Invariant: a table is dropped only for a tombstone that is in a table. A checkpoint would otherwise have neither.</para>
/// <para>It is not asserted. <c>ImageCostSpec</c> and <c>ImageModelSpec</c> check the dropping of deleted ranges.</para>
/// </summary>
internal sealed class RangeReclaimer(
    StoreContext context, StoreViews views, CommitQueue commits, WriteAdmission admission, BackgroundWork background)
{
    /// <summary>The least share of levels 0 and 1 that is worth their rewrite.</summary>
    private const double MinShare = 1.0 / 20;

    /// <summary>The newest tombstone for which work has been started.</summary>
    private SequenceNumber _handled;

    /// <summary>Drops the covered tables. Returns true if it has also started background work, which frees more.</summary>
    internal bool Run()
    {
        try
        {
            LoadTombstones();
            background.DropCovered();
            return StartWork();
        }
        catch (StorageException)
        {
            // Reads and compactions report the failure.
            commits.NotifyWaitersIfFailed();
            return false;
        }
    }

    /// <summary>After a start, the tombstones of a table are unknown until it is opened.</summary>
    private void LoadTombstones()
    {
        ReadView view = views.Take();
        try
        {
            foreach (TableInfo table in view.Tables.All)
                context.RangeTombstonesOf(table);
        }
        finally
        {
            view.Release();
        }
    }

    private bool StartWork()
    {
        ReadView view = views.Take();
        try
        {
            RangeTombstone[] deleted = DeletedRanges(view);
            (long inWholeTables, long inParts) = HiddenBytes(view, deleted);
            bool isWorthMerge = inParts > MinShare * (view.Tables.BytesOf(0) + view.Tables.BytesOf(1));
            return (isWorthMerge || inWholeTables > 0) && TryStart(view.Active, deleted.Max(one => one.Sequence), isWorthMerge);
        }
        finally
        {
            view.Release();
        }
    }

    /// <summary>Returns the ranges between boundaries that tombstones above level 1 delete for every snapshot.</summary>
    private RangeTombstone[] DeletedRanges(ReadView view)
    {
        SequenceNumber horizon = context.Snapshots.With(() => commits.Visible)[0];
        KeyBoundaries boundaries = context.Options.Boundaries;
        IEnumerable<RangeTombstone> upper = view.Immutables.Append(view.Active).SelectMany(memtable => memtable.RangeList())
            .Concat(view.Tables.Levels[0].SelectMany(context.RangeTombstonesOf));

        // A flush cuts a tombstone into pieces where others overlap it.
        return
        [
            .. from piece in upper
               where piece.Sequence <= horizon
               group piece by piece.Sequence into pieces
               let begin = pieces.Select(piece => piece.Begin).Min(ByteOrder.Instance)
               let end = pieces.Select(piece => piece.End).Max(ByteOrder.Instance)
               where boundaries.Contains(begin) && boundaries.Contains(end)
               select new RangeTombstone(begin, end, pieces.Key),
        ];
    }

    private (long InWholeTables, long InParts) HiddenBytes(ReadView view, RangeTombstone[] deleted)
    {
        long inWholeTables = 0, inParts = 0;
        foreach (RangeTombstone tombstone in deleted)
        {
            var range = new UserKeyRange(tombstone.Begin, tombstone.End);
            foreach (TableInfo table in Enumerable.Range(0, view.Tables.Depth)
                .SelectMany(level => view.Tables.Intersecting(level, range))
                .Where(table => table.LargestSequence < tombstone.Sequence))
            {
                if (range.Contains(table))
                    inWholeTables += table.FileSize;
                else
                    inParts += BytesIn(table, range);
            }
        }

        return (inWholeTables, inParts);
    }

    private long BytesIn(TableInfo table, UserKeyRange range)
    {
        using TableLease lease = context.TableCache.Acquire(table);
        return lease.Reader.ApproximateOffset(range.End) - lease.Reader.ApproximateOffset(range.Begin);
    }

    private bool TryStart(MemTable active, SequenceNumber through, bool merges)
    {
        lock (context.Gate)
        {
            // Work that a full disk or a damaged table holds up must not keep the check from considering a full compaction.
            if (through <= _handled || context.Closing)
                return false;
            bool mustRotate = active == views.Active && active.RangeCount > 0;
            bool mayRotate = views.ImmutableCount < context.Options.MaxImmutableMemtables;
            if (mustRotate && !mayRotate)
                return false;
            bool isFlushDue = !mustRotate || admission.TryRotate();
            if (!isFlushDue)
                return false;
            if (merges)
                background.DrainLevel0(through);
            _handled = through;
            return true;
        }
    }
}
