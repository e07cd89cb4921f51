using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.DynamoDb.Tables.Streams;

/// <summary>
/// Identifies a stream, as its ARN does. The table's name is part of every row's key, so the right to read one table cannot reach
/// the records of another.
/// </summary>
internal readonly record struct TableStreamId(string Table, long CreatedAt)
{
    public byte[] Key => [.. PrefixOf(Table), .. RowKeys.BigEndian((ulong)CreatedAt)];

    public ShardId[] Shards =>
        [.. Enumerable.Repeat(this, ShardId.Count).Select((stream, number) => new ShardId(stream, number))];

    /// <summary>Returns the id of a table's latest stream, which must exist.</summary>
    public static TableStreamId Of(TableDefinition table) => new(table.Name, table.Stream!.CreatedAt);

    public static byte[] PrefixOf(string table) => [.. Encoding.UTF8.GetBytes(table), 0];

    public static TableStreamId FromKey(ReadOnlySpan<byte> key) =>
        new(Encoding.UTF8.GetString(key[..^(sizeof(long) + 1)]), BinaryPrimitives.ReadInt64BigEndian(key[^sizeof(long)..]));

    public static TableStreamId Read(ref FieldReader reader) => new(reader.Text(), reader.Time());

    public void Write(FieldBuffer fields)
    {
        fields.Text(Table);
        fields.Count(CreatedAt);
    }
}
