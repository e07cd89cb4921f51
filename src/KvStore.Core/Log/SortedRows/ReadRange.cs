using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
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

    /// <summary>The sort key of a row that is read with the page, and that changes whenever the range grows.</summary>
    public byte[]? Counter { get; init; }

    /// <summary>Whether the reply with an empty page waits a short time for <see cref="Counter"/> to change.</summary>
    public bool Waits { get; init; }

    public override bool IsRead => true;

    public override bool Scans => true;

    public static ReadRange Read(ref FieldReader reader) => new(
        ReadPartitionKey(ref reader), ReadSortKey(ref reader), reader.Flag() ? ReadSortKey(ref reader) : null, reader.Flag(),
        (int)reader.Count(int.MaxValue))
    {
        Counter = reader.Flag() ? ReadSortKey(ref reader) : null,
        Waits = reader.Flag(),
    };

    public static RangePage ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var rows = new List<Row>();
        while (reader.Flag()) rows.Add(new Row(ReadSortKey(ref reader), reader.Bytes()));
        return new RangePage(rows, reader.Flag()) { Counter = reader.Bytes() };
    }

    protected override LogResult Run(BatchContext batch, BucketRows bucket, in CallIdentity call)
    {
        var key = PartitionKey.Key;
        var prefix = bucket.Sorted(PartitionKey.Key, []);
        var range = new RowRange(bucket.Sorted(key, From), To is null ? RowRange.WithPrefix(prefix).End : bucket.Sorted(key, To));
        var reply = new FieldBuffer();
        var count = 0;
        var hasMore = false;
        foreach (var row in batch.Rows.Scan(range, Descending))
        {
            if (hasMore = count++ == Limit || reply.Written.Length >= PageBytes) break;
            reply.Flag(true);
            reply.Bytes(row.Key.AsSpan(prefix.Length));
            reply.Bytes(row.Value.Span);
        }
        reply.Flag(false);
        reply.Flag(hasMore);
        var counterKey = Counter is null ? null : bucket.Sorted(key, Counter);
        reply.Bytes(counterKey is not null && IndexCounter.TryGet(batch.Rows, counterKey, out var value) ? value.Span : default);
        batch.Charge(reply.Written.Length);
        return Reply(reply.Written) with
        {
            Hold = Waits && count == 0 && counterKey is not null ? new ReplyHold.UntilChanged(counterKey) : null,
        };
    }

    protected override void Write(FieldBuffer fields)
    {
        WritePartitionKey(fields, PartitionKey);
        fields.Bytes(From);
        WriteOptional(fields, To);
        fields.Flag(Descending);
        fields.Count(Limit);
        WriteOptional(fields, Counter);
        fields.Flag(Waits);
    }
}

/// <param name="Rows">The rows, with their sort keys.</param>
/// <param name="HasMore">Whether the range has more.</param>
internal readonly record struct RangePage(List<Row> Rows, bool HasMore)
{
    /// <summary>The value of <see cref="ReadRange.Counter"/>; empty if there is no such row.</summary>
    public ReadOnlyMemory<byte> Counter { get; init; }
}
