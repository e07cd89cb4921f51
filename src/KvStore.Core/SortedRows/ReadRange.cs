using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.SortedRows;

/// <summary>Reads a page of a range of rows, in either direction.</summary>
/// <param name="PartitionKey">The partition key.</param>
/// <param name="From">The lowest sort key.</param>
/// <param name="To">The exclusive upper bound; null for none.</param>
/// <param name="Descending">Whether the page begins at the upper end.</param>
/// <param name="Limit">The maximum number of rows. A page also ends once it has <see cref="PageBytes"/>.</param>
internal sealed record ReadRange(BucketKey PartitionKey, byte[] From, byte[]? To, bool Descending, int Limit)
    : SortedRequest(PartitionKey)
{
    /// <summary>The partition's writes wait while a page is read.</summary>
    public const int PageBytes = 1 << 20;

    public override bool IsRead => true;

    public override bool Scans => true;

    public static ReadRange Read(ref FieldReader reader) => new(
        ReadPartitionKey(ref reader), ReadSortKey(ref reader), reader.Flag() ? ReadSortKey(ref reader) : null, reader.Flag(),
        (int)reader.Count(int.MaxValue));

    /// <summary>Returns the rows with their sort keys, and whether the range has more.</summary>
    public static (List<Row> Rows, bool HasMore) ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var rows = new List<Row>();
        while (reader.Flag()) rows.Add(new Row(ReadSortKey(ref reader), reader.Bytes()));
        return (rows, reader.Flag());
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var (key, prefix) = (PartitionKey.Key, bucket.Sorted(PartitionKey.Key, []));
        var range = new RowRange(bucket.Sorted(key, From), To is null ? RowRange.WithPrefix(prefix).End : bucket.Sorted(key, To));
        var (reply, count, hasMore) = (new FieldBuffer(), 0, false);
        foreach (var row in batch.Rows.Scan(range, Descending))
        {
            if (hasMore = count++ == Limit || reply.Written.Length >= PageBytes) break;
            reply.Flag(true);
            reply.Bytes(row.Key.AsSpan(prefix.Length));
            reply.Bytes(row.Value.Span);
        }
        reply.Flag(false);
        reply.Flag(hasMore);
        batch.Charge(reply.Written.Length);
        return Reply(reply.Written);
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Bytes(From);
        WriteOptional(fields, To);
        fields.Flag(Descending);
        fields.Count(Limit);
    }
}
