using KvStore.Core.Binary;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>The checksum of the rows before a key. It is computed in steps, so that the driver can pace it.</summary>
/// <param name="Hash">The checksum so far.</param>
/// <param name="Next">The key at which the next step begins; null at the end.</param>
internal readonly record struct RowChecksum(ulong Hash, byte[]? Next)
{
    public static readonly RowChecksum Start = new(0, []);

    /// <exception cref="RowsUnavailableException">The rows could not be read.</exception>
    public RowChecksum Continue(IRowReader rows, int maxBytes)
    {
        var page = LogSource.ReadPage(rows, Next!, maxBytes);
        return new RowChecksum(
            page.Rows.Aggregate(Hash, static (hash, row) => StableHash.Of(row.Value.Span, StableHash.Of(row.Key, hash))),
            page.Next);
    }
}
