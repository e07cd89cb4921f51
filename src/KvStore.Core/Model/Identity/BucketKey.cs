namespace KvStore.Core.Identity;

/// <summary>A bucket and a key: the full name of an object, which is hashed to place it on the ring.</summary>
internal readonly record struct BucketKey(BucketName Bucket, Key Key) : IComparable<BucketKey>
{
    // Written out for the same reason as in NodeId.
    public bool Equals(BucketKey other) => Bucket == other.Bucket && Key == other.Key;

    public override int GetHashCode() => unchecked((Bucket.GetHashCode() * -1521134295) + Key.GetHashCode());

    /// <summary>Compares by bucket, then by key. This is the order within a partition.</summary>
    public int CompareTo(BucketKey other)
    {
        var byBucket = Bucket.CompareTo(other.Bucket);
        return byBucket != 0 ? byBucket : Key.CompareTo(other.Key);
    }

    public static bool operator <(BucketKey a, BucketKey b) => a.CompareTo(b) < 0;

    public static bool operator >(BucketKey a, BucketKey b) => a.CompareTo(b) > 0;

    public static bool operator <=(BucketKey a, BucketKey b) => a.CompareTo(b) <= 0;

    public static bool operator >=(BucketKey a, BucketKey b) => a.CompareTo(b) >= 0;

    public override string ToString() => $"{Bucket}/{Key}";
}
