using KvStore.Core.Binary;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Streams;

namespace KvStore.DynamoDb.Tables.Catalogue;

/// <summary>
/// The streams in the catalogue. A stream stays readable for a day after it has ended, and may outlive its table, so it has an
/// entry of its own: a definition with only the table's id, name and key, and the stream.
/// </summary>
internal sealed class StreamCatalogue(TableBatch tables)
{
    /// <summary>Whether a definition requests a stream for which there is no room.</summary>
    public bool Refuses(TableDefinition table) => table.Stream?.CreatedAt == 0 && ReadHead().Count >= TableLimits.Streams;

    /// <summary>Creates the stream that a definition requests, if any, and returns the definition with it.</summary>
    public TableDefinition Begin(TableDefinition table)
    {
        if (table.Stream is not { CreatedAt: 0 } requested) return table;
        var (last, count) = ReadHead();
        table = table with { Stream = requested with { CreatedAt = Math.Max(tables.Now, last + 1) } };
        WriteHead(table.Stream.CreatedAt, count + 1);
        Store(table);
        return table;
    }

    /// <summary>Ends a table's stream. Each enrolled partition is a source of it, and will report its last record.</summary>
    public void End(TableDefinition table, PartitionBitmap enrolled)
    {
        Store(table);
        foreach (var shard in TableStreamId.Of(table).Shards)
        {
            var sources = enrolled.All.Count(partition => ShardId.Of(shard.Stream, partition) == shard);
            tables.Batch.Outbox.Add(shard.PartitionIn(tables.Batch.Ring.PartitionCount), new CloseShard(shard, sources));
        }
        StreamTask.Schedule(tables, tables.Now + StreamShard.Retention, new ShardId(TableStreamId.Of(table), ShardId.Count));
    }

    public void Remove(TableStreamId stream)
    {
        var (last, count) = ReadHead();
        WriteHead(last, count - 1);
        tables.Rows.Delete(tables.Keys.Stream(stream));
    }

    public TableDefinition? Find(TableStreamId stream)
    {
        if (!tables.Rows.TryGet(tables.Keys.Stream(stream), out var row)) return null;
        var reader = new FieldReader(row);
        var entry = DefinitionCodec.Read(ref reader);
        if (!reader.IsDone) throw new RowsUnavailableException(RowsProblem.Damaged);
        if (entry.ActiveStream is null) return entry;
        // Only the table's own entry learns that all partitions have the stream.
        return entry with { Stream = new CatalogueRows(tables).Find(entry.Id)!.Table.Stream };
    }

    private void Store(TableDefinition table) => tables.Rows.Put(
        tables.Keys.Stream(TableStreamId.Of(table)),
        DefinitionCodec.Encode(new TableDefinition(table.Id, table.Name, table.Key) { Stream = table.Stream }));

    private (long Last, long Count) ReadHead()
    {
        if (!tables.Rows.TryGet(tables.Keys.StreamsHead, out var row)) return default;
        var reader = new FieldReader(row);
        return (reader.Time(), reader.Count());
    }

    private void WriteHead(long last, long count)
    {
        var fields = new FieldBuffer();
        fields.Count(last);
        fields.Count(count);
        tables.Rows.Put(tables.Keys.StreamsHead, fields.Written);
    }
}
