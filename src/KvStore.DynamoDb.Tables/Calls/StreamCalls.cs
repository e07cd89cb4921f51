using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Streams;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>Reads a stream's entry in the <see cref="StreamCatalogue"/>.</summary>
internal sealed record FindStream(TableStreamId Stream) : TableCall
{
    public override bool IsRead => true;

    public override Evaluation Evaluation => Evaluation.AfterBatch;

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        if (new StreamCatalogue(tables).Find(Stream) is not { } entry) return Reply(CallOutcome.NoSuchTable);
        var reply = BeginReply();
        DefinitionCodec.Write(reply, entry);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields) => Stream.Write(fields);
}

/// <summary>Reads the ids of the first streams that follow one, in the order of their tables' names.</summary>
/// <param name="Table">Null for the streams of all tables.</param>
/// <param name="After">Null to begin with the first.</param>
/// <param name="Limit">The maximum number.</param>
internal sealed record ListStreams(string? Table, TableStreamId? After, int Limit) : TableCall
{
    public override bool IsRead => true;

    public override bool Scans => true;

    public override Evaluation Evaluation => Evaluation.AfterBatch;

    public static ListStreams ReadFields(ref FieldReader reader) => new(
        reader.Flag() ? reader.Text() : null, reader.Flag() ? TableStreamId.Read(ref reader) : null,
        (int)reader.Count(TableLimits.Streams));

    public static TableStreamId[] ReadReply(ref FieldReader reader) => reader.List(TableStreamId.Read);

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var range = Table is null ? tables.Keys.Streams : tables.Keys.StreamsOf(Table);
        if (After is { } after) range = range with { Begin = KeyOrder.Max(range.Begin, [.. tables.Keys.Stream(after), 0]) };
        var reply = BeginReply();
        reply.List(
            [.. tables.Rows.Scan(range).Take(Limit).Select(row => tables.Keys.ReadStream(row.Key))],
            static (fields, stream) => stream.Write(fields));
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Flag(Table is not null);
        if (Table is not null) fields.Text(Table);
        fields.Flag(After is not null);
        After?.Write(fields);
        fields.Count(Limit);
    }
}

/// <summary>
/// Reads a <see cref="ShardPage"/>. Records never change, so any replica can return them. A read of none asks for the shard's
/// bounds, and is consistent.
/// </summary>
internal sealed record ReadShard(ShardId Shard, long From, int Limit) : TableCall
{
    public override bool IsRead => true;

    public override Evaluation Evaluation => Detached(isConsistent: Limit == 0);

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var shard = new StreamShard(tables, Shard);
        var records = new List<ReadOnlyMemory<byte>>();
        var bytes = 0;
        for (var number = Math.Max(From, shard.First); number < shard.Next && records.Count < Limit; number++)
        {
            var record = shard.Read(number).Record;
            if ((bytes += record.Length) > ItemLimits.PageBytes && records.Count > 0) break;
            records.Add(record);
        }
        var reply = BeginReply(capacity: 64 + bytes);
        reply.Count(shard.First);
        reply.Count(shard.Next);
        reply.Flag(shard.IsClosed);
        reply.List(records, static (fields, record) => fields.Raw(record.Span));
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        Shard.Write(fields);
        fields.Count(From);
        fields.Count(Limit);
    }
}
