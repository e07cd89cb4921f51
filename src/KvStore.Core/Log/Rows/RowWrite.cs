using KvStore.Core.Binary;

namespace KvStore.Core.Rows;

/// <summary>A change of rows. Applying it twice has the same result as applying it once.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Key">The row's key, or the first key of a range.</param>
/// <param name="Value">The value of a put, or the exclusive end of a range.</param>
internal readonly record struct RowWrite(RowWriteKind Kind, byte[] Key, ReadOnlyMemory<byte> Value)
{
    public long Bytes => Key.Length + Value.Length;

    public static RowWrite Put(byte[] key, ReadOnlyMemory<byte> value) => new(RowWriteKind.Put, key, value);

    public static RowWrite Delete(byte[] key) => new(RowWriteKind.Delete, key, default);

    public static RowWrite Delete(RowRange range) => new(RowWriteKind.DeleteRange, range.Begin, range.End);

    public static void WriteAll(FieldBuffer fields, IReadOnlyList<RowWrite> writes)
    {
        fields.Count(writes.Count);
        for (var i = 0; i < writes.Count; i++)
        {
            var write = writes[i];
            fields.Count((int)write.Kind);
            fields.Bytes(write.Key);
            if (write.Kind != RowWriteKind.Delete) fields.Bytes(write.Value.Span);
        }
    }

    /// <summary>The values share the reader's memory.</summary>
    public static RowWrite[] ReadAll(ref FieldReader reader)
    {
        var writes = new RowWrite[reader.Items()];
        for (var i = 0; i < writes.Length; i++)
        {
            var kind = (RowWriteKind)reader.Count((int)RowWriteKind.DeleteRange);
            writes[i] = new RowWrite(kind, reader.Bytes().ToArray(), kind == RowWriteKind.Delete ? default : reader.Bytes());
        }
        return writes;
    }
}

/// <summary>The values are part of the stored format.</summary>
internal enum RowWriteKind
{
    Put = 0,
    Delete = 1,
    DeleteRange = 2,
}
