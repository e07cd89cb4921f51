using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;

namespace KvStore.DynamoDb.Tables.Catalogue;

/// <summary>
/// Makes the catalogue and the fragments agree after a rewind, in which either may have lost changes. The catalogue first learns
/// what it lacks from the reports of all partitions. It then gives each table a new schema version, with new global indexes and a
/// new stream. After a physical restore, it only replaces the streams. Valid within one call.
/// <para>Invariants: (1) no table is created or changed meanwhile; (2) a fragment is deleted only if its table is known to have
/// been deleted.</para>
/// </summary>
internal sealed class CatalogueRepair(TableBatch tables, PartitionBitmap awaited, ulong nextTable, bool onlyStreams)
{
    /// <summary>Index ids and schema versions skip this many, because a node may have cached some that no row has.</summary>
    private const uint Margin = 64;

    /// <summary>For the same reason, each rewind begins a range of table ids of this many bits.</summary>
    private const int IdBits = 28;

    private const int StepTables = 16;
    private const long MaxOutboxBytes = 2 << 20;
    private const long PauseMilliseconds = 250;

    private CatalogueRows Catalogue => new(tables);

    /// <summary>Returns null if no repair is in progress in this partition.</summary>
    public static CatalogueRepair? Of(TableBatch tables)
    {
        if (!tables.Batch.Ring.HasLogFloors || !tables.Rows.TryGet(tables.Keys.RepairProgress, out var row)) return null;
        var reader = new FieldReader(row);
        return new CatalogueRepair(tables, PartitionBitmap.Read(ref reader), reader.Number(), !reader.IsDone && reader.Flag());
    }

    public static void Begin(TableBatch tables)
    {
        var all = tables.Batch.Ring.Partitions.Aggregate(PartitionBitmap.Empty, (some, one) => some.With(one));
        new CatalogueRepair(tables, all, nextTable: 0, onlyStreams: false).Restart();
    }

    /// <summary>A repair that the cut has interrupted begins again with the first table, and also replaces the streams.</summary>
    public static void BeginWithStreams(TableBatch tables) =>
        (Of(tables) ?? new CatalogueRepair(tables, PartitionBitmap.Empty, nextTable: 0, onlyStreams: true)).Restart();

    /// <summary>Whether a table without an entry may have been created by a lost batch. If not, it was deleted.</summary>
    public bool MayLack(ulong table) => !awaited.IsEmpty && table > Catalogue.LastId;

    public void OnReport(PartitionId partition, TableDefinition? schema)
    {
        if (schema is null) Store(awaited.Without(partition), nextTable);
        else if ((Catalogue.Find(schema.Id) ?? Adopt(schema)) is { } entry)
        {
            var table = entry.Table.SchemaVersion < schema.SchemaVersion ? WithSchema(entry.Table, schema) : entry.Table;
            Catalogue.Store(entry with { Table = table, Enrolled = entry.Enrolled.With(partition) });
        }
        else tables.Batch.Outbox.Add(partition, new DropFragment(schema.Id, SchemaVersion: 0));
    }

    /// <summary>Renews a limited number of tables, once all partitions have reported.</summary>
    public void Continue()
    {
        if (!awaited.IsEmpty) return;
        if (tables.Batch.Outbox.Bytes >= MaxOutboxBytes)
        {
            tables.Batch.SweepAt(tables.ScheduleTime + PauseMilliseconds);
            return;
        }
        var rest = tables.Keys.Entries with { Begin = tables.Keys.Entry(nextTable) };
        var left = StepTables;
        foreach (var (key, _) in tables.Rows.Scan(rest).Take(StepTables + 1).ToList())
        {
            var id = RowKeys.ReadNumber(key, key.Length - sizeof(ulong));
            if (left-- == 0 || tables.Batch.Outbox.Bytes >= MaxOutboxBytes)
            {
                Store(awaited, id);
                return;
            }
            if (onlyStreams) RenewStream(Catalogue.Find(id)!);
            else Renew(Catalogue.Find(id)!);
        }
        if (!onlyStreams) Catalogue.SkipIdsTo((ulong)tables.Batch.Ring.Rewinds.Count << IdBits);
        tables.Rows.Delete(tables.Keys.RepairProgress);
    }

    private void Restart() => Store(awaited, next: 0);

    private void Store(PartitionBitmap partitions, ulong next)
    {
        var fields = new FieldBuffer();
        partitions.Write(fields);
        fields.Number(next);
        if (onlyStreams) fields.Flag(true);
        tables.Rows.Put(tables.Keys.RepairProgress, fields.Written);
        if (partitions.IsEmpty) tables.Batch.SweepAt(tables.ScheduleTime);
    }

    /// <summary>Adds a table that the catalogue has lost. Returns null if it was deleted.</summary>
    private CatalogueEntry? Adopt(TableDefinition schema)
    {
        // Of two tables with one name, the earlier one was deleted.
        var namesake = Catalogue.Find(schema.Name);
        if (!MayLack(schema.Id) || namesake?.Table.Id > schema.Id) return null;
        if (namesake is not null)
        {
            foreach (var partition in namesake.Enrolled.All)
                tables.Batch.Outbox.Add(partition, new DropFragment(namesake.Table.Id, SchemaVersion: 0));
            Catalogue.Remove(WithoutStream(namesake.Table));
        }
        tables.Batch.Warn($"Table {schema.Name} was recovered without its tags, settings and deletion protection");
        return Catalogue.Add(WithSchema(schema with { CreatedAt = tables.Now, Stream = null }, schema));
    }

    private TableDefinition WithSchema(TableDefinition table, TableDefinition schema)
    {
        var keys = schema.Indexes.Select(index => index.Key).Prepend(schema.Key).SelectMany(key => key.Parts);
        var changed = WithNewStream(WithoutStream(table), schema.Stream) with
        {
            SchemaVersion = schema.SchemaVersion, LastIndexId = schema.LastIndexId,
            TimeToLiveAttribute = schema.TimeToLiveAttribute,
            Indexes = [.. schema.Indexes.Select(index => table.Indexes.FirstOrDefault(one => one.Id == index.Id) ?? index)],
            AttributeDefinitions = [.. keys.Select(part => part.Attribute).DistinctBy(attribute => attribute.Name)],
        };
        return new StreamCatalogue(tables).Begin(changed);
    }

    private void Renew(CatalogueEntry entry)
    {
        var table = WithoutStream(entry.Table);
        var indexes = new List<IndexDefinition>();
        var lastId = table.LastIndexId + Margin;
        foreach (var index in table.Indexes)
        {
            var isRebuilt = index is { IsGlobal: true, Status: not IndexStatus.Deleting };
            indexes.Add(isRebuilt ? index with { Id = ++lastId, Status = IndexStatus.Creating } : index);
        }
        Catalogue.Change(entry with { Table = table }, WithNewStream(table, entry.Table.ActiveStream) with
        {
            Version = table.Version + Margin, SchemaVersion = table.SchemaVersion + Margin, LastIndexId = lastId,
            Indexes = indexes,
        });
    }

    /// <summary>The original has continued the stream, so its consumers' positions would skip the records written here.</summary>
    private void RenewStream(CatalogueEntry entry)
    {
        if (entry.Table.ActiveStream is not { } stream) return;

        // A closed shard would discard the records that are still in the outboxes of its sources.
        var table = WithoutStream(entry.Table, sources: entry.Enrolled);
        var renewed = WithNewStream(table, stream) with { Version = table.Version + 1, SchemaVersion = table.SchemaVersion + 1 };
        Catalogue.Change(entry with { Table = table }, renewed);
    }

    /// <summary>Closes the stream's shards without waiting for its sources, which may have forgotten it.</summary>
    private TableDefinition WithoutStream(TableDefinition table) => WithoutStream(table, PartitionBitmap.Empty);

    /// <summary>Closes the stream's shards after the last records of these partitions.</summary>
    private TableDefinition WithoutStream(TableDefinition table, PartitionBitmap sources)
    {
        if (table.ActiveStream is not { } stream) return table;
        table = table with { Stream = stream with { Status = StreamStatus.Disabled } };
        new StreamCatalogue(tables).End(table, sources);
        return table;
    }

    private static TableDefinition WithNewStream(TableDefinition table, StreamDefinition? like) =>
        like is null ? table : table with { Stream = new StreamDefinition(CreatedAt: 0, like.View, StreamStatus.Enabling) };
}
