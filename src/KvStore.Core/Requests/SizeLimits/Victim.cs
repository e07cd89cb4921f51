using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.SizeLimits;

/// <summary>A key that may be evicted, as a scan has found it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Stamp">The hash of its state.</param>
/// <param name="Bytes">The size of the key and its values.</param>
/// <param name="IsExpired">Whether it has expired, so that it takes space but does not count toward the limit.</param>
internal readonly record struct Victim(Key Key, ulong Stamp, long Bytes, bool IsExpired)
{
    /// <summary>Its expiry, or 0 if it has none. It is not sent to the leader.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>Returns null if the key is deleted, or the bucket must keep it.</summary>
    public static Victim? Of(Key key, SiblingSet state, BucketDefinition bucket, long now)
    {
        var (bytes, expiresAt) = CountedKey.Of(key, state, bucket.Conflicts);
        return bytes == 0 || (expiresAt == 0 && !bucket.IsCache)
            ? null
            : new Victim(key, ObjectView.StampOf(state), bytes, IsExpired: expiresAt != 0 && expiresAt <= now)
            {
                ExpiresAt = expiresAt,
            };
    }
}
