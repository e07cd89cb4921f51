using KvStore.Core.Binary;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.DynamoDb.Tables.Partitions;

/// <summary>
/// Recently decoded schemas, because every batch needs one. An entry is used only for an identical row, so it cannot be stale.
/// Thread-safe.
/// </summary>
internal static class SchemaCache
{
    private static readonly Entry?[] Entries = new Entry?[256];

    /// <exception cref="RowsUnavailableException">The row is damaged.</exception>
    public static TableDefinition Decode(ulong table, ReadOnlyMemory<byte> row)
    {
        ref var slot = ref Entries[table % (ulong)Entries.Length];
        if (Volatile.Read(ref slot) is { } known && row.Span.SequenceEqual(known.Row)) return known.Schema;
        var reader = new FieldReader(row);
        var schema = DefinitionCodec.Read(ref reader);
        if (!reader.IsDone) throw new RowsUnavailableException(RowsProblem.Damaged);
        Volatile.Write(ref slot, new Entry(row.ToArray(), schema));
        return schema;
    }

    private sealed record Entry(byte[] Row, TableDefinition Schema);
}
