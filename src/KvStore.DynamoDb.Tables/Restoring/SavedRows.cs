using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Restoring;

/// <summary>
/// Reads the tables in one partition's rows in a backup. Indexes are not read: a restore builds them anew. As in DynamoDB, a
/// restored table has no stream.
/// </summary>
internal sealed class SavedRows(IRowReader rows, BucketRows bucket)
{
    private readonly TableRowKeys _keys = new(bucket);

    /// <summary>Returns the table that a write to the catalogue marks as deleted, or null.</summary>
    public static TableDefinition? DeletedBy(RowWrite write) =>
        write.Kind == RowWriteKind.Put && BucketRows.WithinBucket(write.Key) is [BucketRows.TablesArea, .. var key]
        && TableRowKeys.IsEntry(key) && Decode(new Row(write.Key, write.Value)) is { Status: TableStatus.Deleting } table
            ? table
            : null;

    /// <summary>Enumerates the tables that are not being deleted, as they will be once their last change is complete.</summary>
    public IEnumerable<TableDefinition> Definitions() => rows.Scan(_keys.Entries).Select(Decode)
        .Where(table => table.Status != TableStatus.Deleting)
        .Select(table => DefinitionChanges.Settled(table with { Stream = null }));

    /// <summary>Enumerates the names of the tables whose streams <see cref="Definitions"/> leaves out.</summary>
    public IEnumerable<string> WithStreams() => rows.Scan(_keys.Entries).Select(Decode)
        .Where(table => table is { Status: not TableStatus.Deleting, ActiveStream: not null }).Select(table => table.Name);

    /// <summary>Enumerates the transactions that the partition has committed, and that may not be applied everywhere.</summary>
    public IEnumerable<TransactionId> Commits() => rows.Scan(RowKeys.Outbox)
        .Select(row => DeferredChange.Decode(row.Value, TableLog.Instance)).OfType<CommitIntent>()
        .Select(commit => commit.Transaction);

    /// <summary>Enumerates the items of the selected tables, table by table.</summary>
    /// <param name="takes">Selects tables.</param>
    /// <param name="commits">The <see cref="Commits"/> of all partitions. Their intents are applied, and no others.</param>
    public IEnumerable<(ulong Table, Item Item)> Items(Func<ulong, bool> takes, IReadOnlySet<TransactionId> commits)
    {
        foreach (var table in _keys.TablesIn(rows).Where(takes))
        {
            foreach (var row in WithIntents(table, commits).Scan(RowRange.WithPrefix(_keys.Index(table, 0))))
                yield return (table, Item.FromStored(row.Value));
        }
    }

    private static TableDefinition Decode(Row row)
    {
        var reader = new FieldReader(row.Value);
        var entry = CatalogueEntry.Read(ref reader);
        return reader.IsDone ? entry.Table : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    private RowDraft WithIntents(ulong table, IReadOnlySet<TransactionId> commits)
    {
        var draft = new RowDraft(rows);
        if (commits.Count == 0 || !rows.TryGet(_keys.State(table), out var state)) return draft;
        foreach (var part in FragmentState.Decode(state).Prepared.Where(part => commits.Contains(part.Transaction)))
        {
            foreach (var (action, _) in part.Locks)
            {
                if (!rows.TryGet(_keys.Intent(table, part.Transaction, action), out var row)) continue;
                var (position, item) = Intent.Decode(row);
                byte[] key = [.. _keys.Index(table, 0), .. position];
                draft.Apply(item is null ? RowWrite.Delete(key) : RowWrite.Put(key, item.Bytes));
            }
        }
        return draft;
    }
}
