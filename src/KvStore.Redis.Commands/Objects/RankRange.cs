namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// A range of members in name or score order, from <paramref name="Start"/> inclusive to <paramref name="End"/> exclusive.
/// </summary>
internal readonly record struct RankRange(long Start, long End, bool IsByScore = false)
{
    public long Count => Math.Max(0, End - Start);

    /// <summary>Converts an inclusive index range. A negative index counts from the end.</summary>
    public static RankRange OfIndexes(long first, long last, long count) =>
        new(
            Math.Clamp(first < 0 ? first + count : first, 0, count),
            Math.Clamp(last < 0 ? last + count : last, -1, count - 1) + 1);

    /// <summary>Applies an offset and a count, from either end. A negative count selects all the rest.</summary>
    public RankRange Limit(long offset, long count, bool backwards)
    {
        offset = offset < 0 ? Count : Math.Min(offset, Count);
        count = count < 0 ? Count - offset : Math.Min(count, Count - offset);
        var start = backwards ? End - offset - count : Start + offset;
        return this with { Start = start, End = start + count };
    }

    public RankRange[] Others(long count) =>
        [this with { Start = 0, End = Start }, this with { Start = Start + Count, End = count }];
}
