using KvStore.Core.Binary;
using KvStore.Core.Counting;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>Encodes the totals of a bucket's keys in a partition, and in a due entry those of one key.</summary>
internal static class StrongTotals
{
    public static ReadOnlyMemory<byte> Encode(KeyTotals totals)
    {
        var fields = new FieldBuffer(32);
        fields.Count(totals.Keys);
        fields.Count(totals.Bytes);
        fields.Count(totals.Expiring);
        return fields.Written;
    }

    public static KeyTotals Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        return new KeyTotals(reader.Count(), reader.Count(long.MaxValue), reader.Count(), Names: 0);
    }

    public static KeyTotals Of(IRowReader rows, BucketRows bucket) =>
        rows.TryGet(bucket.Totals, out var bytes) ? Decode(bytes) : default;
}
