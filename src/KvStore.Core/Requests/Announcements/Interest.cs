using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>The keys whose changes a reader wants to be told of.</summary>
/// <param name="Kind">How <paramref name="Name"/> selects keys.</param>
/// <param name="Bucket">The keys' bucket. For a prefix it may be <see cref="AnyBucket"/>.</param>
/// <param name="Name">A key, or a prefix, which may be empty.</param>
internal readonly record struct Interest(InterestKind Kind, BucketName Bucket, Key Name)
{
    /// <summary>Stands for all buckets that are not reserved.</summary>
    public static readonly BucketName AnyBucket = BucketName.Create("kv.any");

    /// <summary>Selects no key, but makes the nodes announce the expiry of the keys that other interests select.</summary>
    public static readonly Interest Expiries = new(InterestKind.Expiries, AnyBucket, default);

    public static Interest In(BucketKey key) => new(InterestKind.Key, key.Bucket, key.Key);

    public static Interest InPrefix(BucketName bucket, ReadOnlyMemory<byte> prefix) =>
        new(InterestKind.Prefix, bucket, prefix.IsEmpty ? default : Key.Create(prefix));
}

/// <summary>The numbers are part of the wire format.</summary>
internal enum InterestKind : byte
{
    Key = 0,
    Prefix = 1,
    Expiries = 2,

    /// <summary>Selects no key, but carries a <see cref="WaitPlace"/>.</summary>
    Place = 3,
}
