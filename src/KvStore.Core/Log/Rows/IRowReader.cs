namespace KvStore.Core.Rows;

/// <summary>Reads the rows of one partition. Any call may throw a <see cref="RowsUnavailableException"/>.</summary>
internal interface IRowReader
{
    bool TryGet(byte[] key, out ReadOnlyMemory<byte> value);

    /// <summary>Enumerates a range lazily.</summary>
    IEnumerable<Row> Scan(RowRange range, bool descending = false);
}
