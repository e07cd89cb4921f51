using KvStore.Core.Rows;

namespace KvStore.DynamoDb.Tables.Values;

/// <summary>An interval of sort keys. Its bounds compare with payloads, and need not be valid keys. Immutable.</summary>
/// <param name="Begin">The first payload in the interval.</param>
/// <param name="End">The first payload after it; null if it has no end.</param>
internal sealed record SortRange(byte[] Begin, byte[]? End)
{
    public static readonly SortRange All = new([], null);

    public bool IsEmpty => !EndsAfter(Begin);

    public static SortRange BeginningWith(ReadOnlySpan<byte> prefix) => new(
        prefix.ToArray(), prefix.TrimEnd(byte.MaxValue) is [.. var first, var last] ? [.. first, (byte)(last + 1)] : null);

    /// <summary>Returns the keys of any of the ranges, as ranges that are in order and do not touch.</summary>
    public static List<SortRange> Union(IEnumerable<SortRange> ranges)
    {
        var union = new List<SortRange>();
        foreach (var range in ranges.Where(range => !range.IsEmpty).OrderBy(range => range.Begin, KeyOrder.Instance))
        {
            if (union is not [.., var last] || (last.End is { } end && end.AsSpan().SequenceCompareTo(range.Begin) < 0))
                union.Add(range);
            else if (last.EndsBefore(range)) union[^1] = last with { End = range.End };
        }
        return union;
    }

    /// <summary>Returns the keys that are in both lists. All three lists have the form of a <see cref="Union"/>.</summary>
    public static List<SortRange> Intersection(List<SortRange> these, List<SortRange> those)
    {
        var common = new List<SortRange>();
        var i = 0;
        var j = 0;
        while (i < these.Count && j < those.Count)
        {
            var begin = KeyOrder.Max(these[i].Begin, those[j].Begin);
            var theseEndFirst = these[i].EndsBefore(those[j]);
            var range = new SortRange(begin, theseEndFirst ? these[i].End : those[j].End);
            if (!range.IsEmpty) common.Add(range);

            // The range that ends first cannot overlap any later range of the other list.
            if (theseEndFirst) i++;
            else j++;
        }
        return common;
    }

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Begin) >= 0 && EndsAfter(key);

    /// <summary>Returns the <see cref="KeyEncoding"/>s with this partition key and these sort keys.</summary>
    public RowRange Rows(ReadOnlyMemory<byte> partition, bool inIndex) => new(
        KeyEncoding.EqualTo(new ItemKey(partition, Begin), inIndex).Begin,
        End is null
            ? KeyEncoding.BeginningWith(new ItemKey(partition, default), inIndex).End
            : KeyEncoding.EqualTo(new ItemKey(partition, End), inIndex).Begin);

    private bool EndsAfter(ReadOnlySpan<byte> key) => End is null || key.SequenceCompareTo(End) < 0;

    private bool EndsBefore(SortRange other) => End is not null && other.EndsAfter(End);
}
