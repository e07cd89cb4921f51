using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Objects;

/// <summary>
/// An entry of the due index: a key, and the time from which none of its values is visible. It depends only on the stored state,
/// not on the time, so each write can replace exactly the entry of the previous state.
/// </summary>
/// <param name="Key">The key.</param>
/// <param name="Second">Seconds since 1970 (UTC), rounded up so that frequent rewrites share an entry; 0 for a deleted
/// key.</param>
internal readonly record struct DueKey(BucketKey Key, long Second)
{
    /// <summary>Returns the entry of a state; null if it is empty or never expires.</summary>
    public static DueKey? Of(BucketKey key, SiblingSet state)
    {
        if (!MayBecomeDue(state)) return null;
        long last = 0;
        foreach (var sibling in ObjectView.Flatten(state).Siblings)
        {
            if (sibling.IsTombstone) continue;
            if (sibling.EndsAt == 0) return null;
            last = Math.Max(last, sibling.EndsAt);
        }
        return new DueKey(key, SecondOf(last));
    }

    /// <summary>Whether two states of a key have the same entry, or none.</summary>
    public static bool AreEqual(BucketKey key, SiblingSet one, SiblingSet other)
    {
        var mayHaveEntry = MayBecomeDue(one) || MayBecomeDue(other);
        return !mayHaveEntry || Of(key, one) == Of(key, other);
    }

    /// <summary>Returns the second of a key that expires at a time in milliseconds.</summary>
    public static long SecondOf(long expiresAt) => expiresAt == 0 ? 0 : (expiresAt - 1) / 1000 + 1;

    /// <summary>Returns the earliest expiry, in milliseconds, that belongs to a second.</summary>
    public static long StartOf(long second) => (second - 1) * 1000 + 1;

    public bool IsDueAt(long wallMilliseconds) => Second <= wallMilliseconds / 1000;

    /// <summary>
    /// A cheap test that lets most writes skip flattening. Concurrent removals can empty an object without a tombstone.
    /// </summary>
    private static bool MayBecomeDue(SiblingSet state)
    {
        foreach (var sibling in state.Siblings)
        {
            if (sibling.IsTombstone || sibling.ExpiresAt != 0
                || (sibling.Type != ObjectType.Bytes && state.Cells.CountOf(sibling.Type) == 0))
                return true;
        }
        return state.Cells.FieldsEndAt != 0;
    }
}
