using KvStore.Core.Counting;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Bulk;

/// <summary>What a bulk import, or one of its threads, has stored and left out. Not thread-safe.</summary>
internal sealed class ImportTally
{
    private readonly Dictionary<BucketName, KeyTotals> _totals = [];

    public long Keys { get; set; }

    public long Values { get; set; }

    public long Expired { get; set; }

    public long Repeated { get; set; }

    public KeyTotals TotalOf(BucketName bucket) => _totals.GetValueOrDefault(bucket);

    public void Add(BucketName bucket, KeyTotals total) => _totals[bucket] = TotalOf(bucket).Plus(total);

    public void Add(ImportTally other)
    {
        Keys += other.Keys;
        Values += other.Values;
        Expired += other.Expired;
        Repeated += other.Repeated;
        foreach (var (bucket, total) in other._totals) Add(bucket, total);
    }
}
