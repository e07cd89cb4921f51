using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>Identifies one of a stream's shards. They never split, so they are the same after any ring change.</summary>
internal readonly record struct ShardId(TableStreamId Stream, int Number)
{
    public const int Count = 4;

    public byte[] Key => [.. Stream.Key, (byte)Number];

    /// <summary>Returns the shard that gets the records of a partition's items.</summary>
    public static ShardId Of(TableStreamId stream, PartitionId source) => new(stream, source.Value % Count);

    public static ShardId FromKey(ReadOnlySpan<byte> key) => new(TableStreamId.FromKey(key[..^1]), key[^1]);

    public static ShardId Read(ref FieldReader reader) => new(TableStreamId.Read(ref reader), (int)reader.Count(Count - 1));

    /// <summary>Returns the partition that stores the shard.</summary>
    public PartitionId PartitionIn(int partitionCount) => new Token(StableHash.Of(Key)).PartitionOf(partitionCount);

    public void Write(FieldBuffer fields)
    {
        Stream.Write(fields);
        fields.Count(Number);
    }
}
