using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Catalogue;

/// <summary>
/// The catalogue of tables, as one batch of its partition sees it. It reaches the enrolled partitions through the outbox, so each
/// gets every version of a schema once and in order, and the deletion last.
/// <para>Invariants: (1) ids are never reused; (2) no partition is enrolled in a table that is being deleted; (3) a name is free
/// only when every enrolled partition has confirmed the deletion.</para>
/// </summary>
internal sealed class CatalogueRows(TableBatch tables)
{
    public static readonly PartitionId Partition = new(0);

    public ulong LastId => ReadHead().LastId;

    public CatalogueEntry? Find(string name) =>
        tables.Rows.TryGet(tables.Keys.Name(name), out var id) ? Find(new FieldReader(id).Number()) : null;

    public CatalogueEntry? Find(ulong table)
    {
        if (!tables.Rows.TryGet(tables.Keys.Entry(table), out var row)) return null;
        var reader = new FieldReader(row);
        var entry = CatalogueEntry.Read(ref reader);
        return reader.IsDone ? entry : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    /// <summary>Creates a table whose name is free. Returns null if there are too many.</summary>
    public TableDefinition? Create(TableDefinition requested)
    {
        var (lastId, count) = ReadHead();
        if (count >= TableLimits.Tables) return null;
        var table = new StreamCatalogue(tables).Begin(DefinitionChanges.Created(requested, lastId + 1, tables.Now));
        SkipIdsTo(table.Id);
        return Add(table).Table;
    }

    /// <summary>Adds a table that has an id, and whose name is free.</summary>
    public CatalogueEntry Add(TableDefinition table)
    {
        var (lastId, count) = ReadHead();
        WriteHead(lastId, count + 1);
        var id = new FieldBuffer();
        id.Number(table.Id);
        tables.Rows.Put(tables.Keys.Name(table.Name), id.Written);
        var entry = new CatalogueEntry(table, PartitionBitmap.Empty, PartitionBitmap.Empty);
        Store(entry);
        return entry;
    }

    public void Remove(TableDefinition table)
    {
        var (lastId, count) = ReadHead();
        WriteHead(lastId, count - 1);
        tables.Rows.Delete(tables.Keys.Name(table.Name));
        tables.Rows.Delete(tables.Keys.Entry(table.Id));
    }

    public void SkipIdsTo(ulong id)
    {
        var (lastId, count) = ReadHead();
        WriteHead(Math.Max(lastId, id), count);
    }

    /// <summary>Stores and returns the next version of a definition. A changed schema goes to the enrolled partitions.</summary>
    public TableDefinition Change(CatalogueEntry entry, TableDefinition table)
    {
        var streams = new StreamCatalogue(tables);
        if (entry.Table.ActiveStream is not null && table.ActiveStream is null) streams.End(table, entry.Enrolled);
        table = streams.Begin(table);
        if (table.SchemaVersion != entry.Table.SchemaVersion)
        {
            TableChange change = table.Status == TableStatus.Deleting
                ? new DropFragment(table.Id, table.SchemaVersion)
                : new InstallSchema(table.ToSchema());
            foreach (var partition in entry.Enrolled.All) tables.Batch.Outbox.Add(partition, change);
            entry = entry with { Pending = entry.Enrolled };
        }
        Settle(entry with { Table = table });
        return table;
    }

    /// <summary>Sends a table's schema to a partition, once. Returns false if the table is deleted or being deleted.</summary>
    public bool Enroll(ulong table, PartitionId partition)
    {
        if (Find(table) is not { Table.Status: not TableStatus.Deleting } entry) return false;
        if (entry.Enrolled.Contains(partition)) return true;
        tables.Batch.Outbox.Add(partition, new InstallSchema(entry.Table.ToSchema()));
        Store(entry with { Enrolled = entry.Enrolled.With(partition) });
        return true;
    }

    public void Confirm(ulong table, PartitionId partition, ulong schemaVersion)
    {
        if (Find(table) is { } entry && entry.Table.SchemaVersion == schemaVersion && entry.Pending.Contains(partition))
            Settle(entry with { Pending = entry.Pending.Without(partition) });
    }

    /// <summary>Stores an entry, and completes its change if no partition is pending.</summary>
    private void Settle(CatalogueEntry entry)
    {
        if (!entry.Pending.IsEmpty) Store(entry);
        else if (entry.Table.Status != TableStatus.Deleting) Store(entry with { Table = DefinitionChanges.Settled(entry.Table) });
        else Remove(entry.Table);
    }

    public void Store(CatalogueEntry entry)
    {
        var fields = new FieldBuffer(256);
        entry.Write(fields);
        tables.Rows.Put(tables.Keys.Entry(entry.Table.Id), fields.Written);
    }

    private (ulong LastId, long Count) ReadHead()
    {
        if (!tables.Rows.TryGet(tables.Keys.Head, out var row)) return default;
        var reader = new FieldReader(row);
        return (reader.Number(), reader.Count());
    }

    private void WriteHead(ulong lastId, long count)
    {
        var fields = new FieldBuffer();
        fields.Number(lastId);
        fields.Count(count);
        tables.Rows.Put(tables.Keys.Head, fields.Written);
    }
}
