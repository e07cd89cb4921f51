using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>A report that a key has changed. It carries no value.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">What has happened.</param>
/// <param name="Version">Identifies the key's new state on all its replicas. It is 0 if a later read may still miss the
/// change.</param>
internal readonly record struct Announcement(BucketKey Key, AnnouncementKind Kind, ulong Version)
{
    /// <summary>The request that made the change, if it is known.</summary>
    public RequestId Author { get; init; }

    /// <summary>The time of an expiry, in milliseconds since 1970 (UTC); otherwise 0.</summary>
    public long ExpiredAt { get; init; }
}

/// <summary>The numbers are part of the wire format.</summary>
internal enum AnnouncementKind : byte
{
    /// <summary>The leader has acknowledged a change, after which the key has a value.</summary>
    Written = 0,

    /// <summary>The leader has acknowledged a change, after which the key has no value.</summary>
    Deleted = 1,

    Expired = 2,

    /// <summary>A replica has stored a state. Readers are told of it only if no leader has announced that state.</summary>
    Stored = 3,
}
