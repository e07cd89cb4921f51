using KvStore.Storage.Commits;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tables;

namespace KvStore.Storage.Repairs;

/// <summary>
/// Lets the owner of a store find and remove damage. The engine never drops data by itself, because only the owner knows whether
/// other copies exist. Requires <see cref="EngineOptions.OnDamage"/>. Calls block on the disk. Thread-safe, except that only one
/// thread may rewrite tables.
/// </summary>
internal sealed class StoreRepair(
    StoreContext context, TableCatalog catalog, StoreViews views, CommitQueue commits, WriteAdmission admission,
    BackgroundWork background)
{
    private volatile DropHistory _drops = new();

    /// <summary>The blocks that will be dropped from now on.</summary>
    internal DropHistory Drops => _drops;

    /// <summary>The damaged tables, in the order in which to rewrite them: a rewrite reads the older ones.</summary>
    internal List<(TableInfo Table, CorruptionException Damage)> Damaged =>
        [.. Enumerable.Reverse(context.Damage.In(catalog.Current))];

    /// <summary>Begins a scrub of the current tables whose numbers are at least <paramref name="from"/>.</summary>
    internal TableScrub Scrub(ulong from) => new(context, views, catalog.Current.All.Where(table => table.Number.Value >= from));

    /// <summary>Reads a whole table, and returns its unreadable data blocks.</summary>
    /// <exception cref="StorageException">The table cannot be opened.</exception>
    internal List<DamagedBlock> Survey(TableInfo table)
    {
        try
        {
            return FindDamagedBlocks(table);
        }
        catch (StorageException) when (!table.NeedsSalvage)
        {
            // A partition of its index is unreadable.
            table.NeedsSalvage = true;
            context.TableCache.Evict(table.Number);
            return FindDamagedBlocks(table);
        }
    }

    /// <summary>
    /// Replaces a table by a copy without those of the given blocks that are still unreadable (<see cref="TableRewrite"/>).
    /// Returns false, and changes nothing, if a compaction is using the table or has replaced it.
    /// </summary>
    /// <exception cref="StorageException">There is more damage, or the copy could not be written.</exception>
    internal bool TryRewrite(TableInfo table, IReadOnlyList<DamagedBlock> droppable) => background.TryReplace(table, level =>
    {
        ReadView view = views.Take();
        try
        {
            using TableLease lease = context.TableCache.Acquire(table);
            ManifestEdit edit = new TableRewrite(context, view, level, table, lease.Reader).Run(catalog, droppable);
            // The copy relies on newer entries to hide older ones, so they must survive a crash.
            commits.Sync();
            // The commit log does not record the loss, so it no longer continues an earlier checkpoint.
            if (droppable.Count > 0)
                context.Retention.Remove(static _ => true);
            DropHistory later = _drops.Append(lease.Reader.File.Path, droppable);
            catalog.Install(edit);
            lock (context.Gate)
                views.Publish();
            _drops = later;
        }
        finally
        {
            view.Release();
        }
    });

    /// <summary>
    /// Replaces the files that are read only at the next start, from memory: the commit log up to a write, and then the manifest.
    /// Returns false until the flush that this needs has ended.
    /// </summary>
    internal bool TryRenewLogAndManifest(SequenceNumber through)
    {
        lock (context.Gate)
        {
            context.Health.ThrowIfFailed();
            ObjectDisposedException.ThrowIf(context.Closing, typeof(LsmStore));
            if (catalog.LastSequence < through)
            {
                if (views.ImmutableCount == 0 && views.Active.Count > 0 && admission.TryRotate())
                    background.Schedule();
                return false;
            }
        }

        catalog.RenewManifest();
        return true;
    }

    private List<DamagedBlock> FindDamagedBlocks(TableInfo table)
    {
        ReadView view = views.Take();
        try
        {
            if (!view.Tables.All.Contains(table))
                return [];
            using TableLease lease = context.TableCache.Acquire(table);
            TableFile file = lease.Reader.File;
            return
            [
                .. TableBlocks.Of(lease.Reader).Where(block => TableBlocks.TryRead(file, block.Location) is null)
                    .Select(block => new DamagedBlock(block.Location.Offset, block.After, block.Through)),
            ];
        }
        finally
        {
            view.Release();
        }
    }
}
