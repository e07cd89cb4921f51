using KvStore.Backups.Restore;
using KvStore.Cli.Output;
using KvStore.Core.Buckets;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Restoring;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// The selected DynamoDB tables of a backup. A table's name stands for it where a selection names keys. They are restored before
/// all keys.
/// </summary>
internal sealed class SavedTables(MergedBackup backup, RestoreSelection selection)
{
    private readonly SortedDictionary<ulong, TableDefinition> _tables = [];
    private readonly HashSet<TransactionId> _commits = [];
    private readonly HashSet<ulong> _withItems = [];

    public IReadOnlyCollection<TableDefinition> Definitions => _tables.Values;

    /// <summary>The names of the tables that had a stream.</summary>
    public SortedSet<string> WithStreams { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the number and size of a part's items. The part with the catalogue must be the first.</summary>
    /// <exception cref="DamagedCopyException">A copy is corrupt.</exception>
    public (long Items, long Bytes) Survey(BackupPart part, DataVolume volume, CancellationToken cancelled)
    {
        foreach (var table in backup.TableRows(part, rows => rows.Definitions()).ToList())
        {
            if (selection.TakesTable(table.Name)) _tables[table.Id] = table;
        }
        WithStreams.UnionWith(backup.TableRows(part, rows => rows.WithStreams()).Where(selection.TakesTable));
        _commits.UnionWith(backup.TableRows(part, rows => rows.Commits()));
        var items = 0L;
        var bytes = 0L;
        foreach (var (table, item) in ItemsOf(part))
        {
            _withItems.Add(table);
            cancelled.ThrowIfCancellationRequested();
            volume.Add(item.Bytes.Span);
            items++;
            bytes += item.Size;
        }
        return (items, bytes);
    }

    /// <summary>Whether the parts surveyed so far have an item of the table.</summary>
    public bool HasItemsOf(TableDefinition table) => _withItems.Contains(table.Id);

    /// <summary>Returns when the newest of these tables was created in the cluster, or 0.</summary>
    public async Task<long> LastCreationIn(TargetCluster target, CancellationToken cancelled)
    {
        var last = 0L;
        foreach (var table in Definitions)
            last = Math.Max(last, await target.CreationTimeOf(selection.As ?? table.Name, cancelled) ?? 0);
        return last;
    }

    /// <exception cref="CliException">A table cannot be restored into this cluster.</exception>
    public async Task Plan(TargetCluster target, TargetState state, CancellationToken cancelled)
    {
        if (state.Ring.Buckets.Find(TableBucket.Name) is null) return;
        foreach (var table in Definitions) await target.Write(BatchOf(table, ItemBatchMode.Check, []), cancelled);
    }

    public async Task<OutcomeCounts> Write(
        TargetCluster target, IEnumerable<BackupPart> parts, bool replaces, long itemCount, CancellationToken cancelled)
    {
        var mode = replaces ? ItemBatchMode.Replace : ItemBatchMode.Keep;
        var status = target.HidesUnfinishedTables ? TableStatus.Creating : TableStatus.Active;
        foreach (var table in Definitions) await target.Write(BatchOf(table with { Status = status }, mode, []), cancelled);
        var items = parts.Where(part => part.Bucket.Name == TableBucket.Name).SelectMany(ItemsOf);
        var progress = ProgressRecord.InMemory(default(OutcomeCounts));
        using var line = new ProgressLine();
        using var loader = new Loader<OutcomeCounts, OutcomeCounts>(
            WindowSize.OfLargeBatches, progress, (done, more) => done.Plus(more))
        {
            Display = (line, (done, _) => $"restoring tables: {done.All} of {itemCount} items"),
        };
        await loader.Run(async () =>
        {
            foreach (var batch in Batches(items, mode))
                await loader.Send(() => target.Write(batch, cancelled), cancelled: cancelled);
        });

        // A table that was itself being restored at the time of the backup still lacks items.
        foreach (var table in Definitions.Where(one => target.HidesUnfinishedTables && one.Status != TableStatus.Creating))
            await target.Write(BatchOf(table, ItemBatchMode.Finish, []), cancelled);
        return progress.Position;
    }

    public IEnumerable<(ulong Table, Item Item)> ItemsOf(BackupPart part) =>
        backup.TableRows(part, rows => rows.Items(_tables.ContainsKey, _commits));

    private ItemBatch BatchOf(TableDefinition table, ItemBatchMode mode, List<Item> items)
    {
        var restored = table with
        {
            Name = selection.As ?? table.Name,
            TimeToLiveAttribute = selection.DropsExpiry ? null : table.TimeToLiveAttribute,
        };
        return new ItemBatch(restored, mode, items);
    }

    private IEnumerable<ItemBatch> Batches(IEnumerable<(ulong Table, Item Item)> items, ItemBatchMode mode) => items
        .Batches(
            one => BatchSize.OfOne(one.Item.Bytes.Length),
            new BatchSize(ItemBatch.MaxItems, ItemBatch.FullBytes),
            (first, one) => one.Table == first.Table)
        .Select(batch => BatchOf(_tables[batch[0].Table], mode, batch.ConvertAll(one => one.Item)));
}
