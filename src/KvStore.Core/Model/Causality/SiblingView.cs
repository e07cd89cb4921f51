using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>A bucket's rule for concurrent versions.</summary>
internal enum ConflictPolicy : byte
{
    /// <summary>All are kept and shown; the writer merges them.</summary>
    Siblings = 0,

    /// <summary>
    /// The version with the latest timestamp is shown, with ties broken by dot. The next write removes the others. This loses
    /// updates.
    /// </summary>
    LastWriterWins = 1,
}

/// <summary>
/// Selects the visible versions of a <see cref="SiblingSet"/>: no tombstones, nothing expired, one version per client operation,
/// and in an <c>lww</c> bucket only the latest. Pure functions of the state and the time.
/// </summary>
internal static class SiblingView
{
    /// <summary>
    /// Returns the visible versions, sorted by dot; none if the key is absent or deleted. For an object with cells, returns its
    /// head.
    /// </summary>
    public static IReadOnlyList<Sibling> Shown(SiblingSet set, ConflictPolicy policy, long wallMilliseconds)
    {
        set = ObjectView.Flatten(set);
        var siblings = set.Siblings;
        if (siblings.Length == 1)
            return siblings[0].IsDeadAt(wallMilliseconds) ? [] : [siblings[0]];
        if (policy == ConflictPolicy.LastWriterWins)
            return Latest(set) is { } latest && !latest.IsDeadAt(wallMilliseconds) ? [latest] : [];
        var shown = new List<Sibling>(siblings.Length);
        var operations = new HashSet<RequestId>();
        foreach (var sibling in siblings)
        {
            if (!sibling.IsDeadAt(wallMilliseconds) && (sibling.Request.IsNone || operations.Add(sibling.Request)))
                shown.Add(sibling);
        }

        return shown;
    }

    /// <summary>Returns the latest visible version, for callers that can show only one; null if there is none.</summary>
    /// <param name="set">The state.</param>
    /// <param name="policy">The bucket's conflict policy.</param>
    /// <param name="wallMilliseconds">The time.</param>
    /// <param name="hidden">The number of other visible versions.</param>
    public static Sibling? LatestShown(SiblingSet set, ConflictPolicy policy, long wallMilliseconds, out int hidden)
    {
        hidden = 0;
        set = ObjectView.Flatten(set);
        if (set.Siblings is [var only])
            return only.IsDeadAt(wallMilliseconds) ? null : only;
        var shown = Shown(set, policy, wallMilliseconds);
        hidden = Math.Max(0, shown.Count - 1);
        return shown.Count switch
        {
            0 => null,
            1 => shown[0],
            _ => shown.MaxBy(version => (version.Timestamp.Value, version.Dot)),
        };
    }

    /// <summary>
    /// Returns the versions that a backup or an export must carry, the latest last: the visible ones, and an expired one that
    /// hides them from Redis clients. Without that one, an earlier value would return in the copy.
    /// </summary>
    public static IReadOnlyList<Sibling> ToCopy(SiblingSet set, ConflictPolicy policy, long wallMilliseconds)
    {
        var shown = Shown(set, policy, wallMilliseconds);
        if (shown.Count == 0)
            return shown;
        List<Sibling> versions = [.. shown.OrderBy(version => (version.Timestamp.Value, version.Dot))];
        if (ExpiredLatest(set, wallMilliseconds) is { } expired)
            versions.Add(expired);
        return versions;
    }

    /// <summary>
    /// Whether the latest of several concurrent values has expired. A reader that shows one value then shows none, because the
    /// earlier ones would look like overwritten values that have returned.
    /// </summary>
    public static bool HasLatestExpired(SiblingSet set, long wallMilliseconds) =>
        ExpiredLatest(set, wallMilliseconds) is not null;

    /// <summary>Whether the state has a value that has expired, but that an earlier time would show.</summary>
    public static bool HasExpiredValue(SiblingSet set, long wallMilliseconds) => CountExpired(set, wallMilliseconds) > 0;

    /// <summary>Returns the number of values that have expired, but that an earlier time would show.</summary>
    public static int CountExpired(SiblingSet set, long wallMilliseconds)
    {
        var count = 0;
        foreach (var sibling in ObjectView.Flatten(set).Siblings)
        {
            if (!sibling.IsTombstone && sibling.IsDeadAt(wallMilliseconds))
                count++;
        }

        return count;
    }

    /// <summary>
    /// The version with the latest timestamp, dead or not; ties go to the greater dot. Null when there is none.
    /// </summary>
    public static Sibling? Latest(SiblingSet set)
    {
        Sibling? latest = null;
        foreach (var sibling in set.Siblings)
        {
            if (latest is null || sibling.Timestamp >= latest.Timestamp)
                latest = sibling;
        }

        return latest;
    }

    /// <summary>
    /// A version of a client operation that is in the set, or null. An operation without an id matches nothing.
    /// </summary>
    public static Sibling? FindRequest(SiblingSet set, RequestId request)
    {
        if (request.IsNone)
            return null;
        foreach (var sibling in set.Siblings)
        {
            if (sibling.Request == request)
                return sibling;
        }

        return null;
    }

    private static Sibling? ExpiredLatest(SiblingSet set, long wallMilliseconds)
    {
        if (set.Count < 2)
            return null;
        Sibling? latest = null;
        foreach (var sibling in ObjectView.Flatten(set).Siblings)
        {
            // Releases before 0.3.0 store an expired value as a tombstone with its expiry.
            var isDelete = sibling.IsTombstone && sibling.ExpiresAt == 0;
            if (!isDelete && (latest is null || sibling.Timestamp >= latest.Timestamp))
                latest = sibling;
        }

        return latest is not null && latest.IsDeadAt(wallMilliseconds) ? latest : null;
    }
}
