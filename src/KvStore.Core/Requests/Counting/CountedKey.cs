using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Counting;

/// <summary>
/// The contribution of one stored key to its bucket's count; the default value for an absent key. It depends only on the stored
/// state, not on the time, so that a change subtracts exactly what the previous change added.
/// </summary>
/// <param name="Bytes">The size of the key and its values.</param>
/// <param name="ExpiresAt">The time from which readers no longer see the key, in milliseconds since 1970 (UTC); 0 for
/// never.</param>
internal readonly record struct CountedKey(long Bytes, long ExpiresAt)
{
    /// <summary>
    /// Returns the contribution of a state. A key counts while <see cref="SiblingView.Shown"/> returns one of its versions.
    /// </summary>
    public static CountedKey Of(Key key, SiblingSet set, ConflictPolicy policy)
    {
        if (StagingKeys.Contains(key.Span))
            return default;
        if (!set.Cells.IsEmpty && ObjectView.HeadOf(set) is { } head)
            return new CountedKey(key.Length + set.Cells.Bytes, head.EndsAt);
        set = ObjectView.Flatten(set);
        var only = policy == ConflictPolicy.LastWriterWins ? SiblingView.Latest(set) : null;
        CountedKey counted = default;
        foreach (var sibling in set.Siblings)
        {
            if (sibling.IsTombstone || (only is not null && sibling != only))
                continue;
            counted = counted == default
                ? new CountedKey(key.Length + sibling.Value.Length, sibling.ExpiresAt)
                : new CountedKey(counted.Bytes + sibling.Value.Length, Later(counted.ExpiresAt, sibling.ExpiresAt));
        }

        return counted;
    }

    /// <summary>
    /// Whether the due index lists the key when it stops counting. It does not if a hidden sibling outlives the visible one.
    /// </summary>
    public bool IsInDueIndex(BucketKey name, SiblingSet state) =>
        ExpiresAt == 0 || DueKey.Of(name, state)?.Second == DueKey.SecondOf(ExpiresAt);

    internal KeyTotals TallyOf(Key key) => new(1, Bytes, ExpiresAt == 0 ? 0 : 1, StableHash.Of(key.Span));

    private static long Later(long a, long b) => a == 0 || b == 0 ? 0 : Math.Max(a, b);
}
