using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Announcements;

/// <summary>What announcements need to know of a state that a replica or a member of a log has stored.</summary>
/// <param name="Key">The key.</param>
/// <param name="Version">The hash of the state, or the version of a strong key.</param>
/// <param name="ExpiresAt">The time at which the key expires, in milliseconds since 1970 (UTC); 0 for never.</param>
internal readonly record struct StoredVersion(BucketKey Key, ulong Version, long ExpiresAt)
{
    /// <summary>The version under which the expiry is announced. A strong key gets it when it is found expired.</summary>
    public ulong ExpiredVersion => Version + 1;

    /// <summary>Null unless it is a hash in which a field has an expiry.</summary>
    public ExpiringFields? Fields { get; init; }

    public static StoredVersion Of(BucketKey key, SiblingSet state) =>
        new(key, state.Hash, ExpiryOf(key, state)) { Fields = ExpiringFields.Of(state.Cells) };

    /// <summary>Returns null if a store cannot have changed what a read returns.</summary>
    public static StoredVersion? OfChange(BucketKey key, SiblingSet? before, SiblingSet after, long now)
    {
        var stored = Of(key, after);
        var isInvisible = after.IsEmpty || before?.Hash == after.Hash
            || (before is not null && stored.ExpiresAt == 0 && IsAbsent(after, now) && IsAbsent(before, now));
        return isInvisible ? null : stored;
    }

    private static bool IsAbsent(SiblingSet state, long now) =>
        SiblingView.LatestShown(state, ConflictPolicy.Siblings, now, out _) is null;

    private static long ExpiryOf(BucketKey key, SiblingSet state)
    {
        if (DueKey.Of(key, state) is null) return 0;
        long last = 0;
        foreach (var sibling in ObjectView.Flatten(state).Siblings)
        {
            if (!sibling.IsTombstone) last = Math.Max(last, sibling.EndsAt);
        }
        return last;
    }
}
