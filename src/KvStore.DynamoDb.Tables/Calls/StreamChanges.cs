using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Streams;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>From the partition of an item: an encoded <see cref="StreamRecord"/>.</summary>
internal sealed record AppendRecord(ShardId Shard, ReadOnlyMemory<byte> Record) : TableChange
{
    /// <summary>Items can be deleted when the disk is full, and their records must not hold up the outbox.</summary>
    public override bool MayStoreValue => Record.Span is not [(byte)RecordKind.Remove or (byte)RecordKind.Expire, ..];

    protected override void Apply(TableBatch tables) => new StreamShard(tables, Shard).Append(Record);

    protected override void WriteFields(FieldBuffer fields)
    {
        Shard.Write(fields);
        fields.Bytes(Record.Span);
    }
}

/// <summary>From a source of a shard: it has sent its last record.</summary>
internal sealed record EndRecords(ShardId Shard) : TableChange
{
    protected override void Apply(TableBatch tables) => new StreamShard(tables, Shard).EndSource();

    protected override void WriteFields(FieldBuffer fields) => Shard.Write(fields);
}

/// <summary>From the catalogue: the stream has ended, and the shard closes when this many sources have.</summary>
internal sealed record CloseShard(ShardId Shard, int Sources) : TableChange
{
    protected override void Apply(TableBatch tables) => new StreamShard(tables, Shard).CloseAfter(Sources);

    protected override void WriteFields(FieldBuffer fields)
    {
        Shard.Write(fields);
        fields.Count(Sources);
    }
}
