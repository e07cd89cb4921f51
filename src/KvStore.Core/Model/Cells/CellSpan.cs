namespace KvStore.Core.Cells;

/// <summary>The cell names from <paramref name="First"/> to <paramref name="Last"/>, including both.</summary>
internal readonly record struct CellSpan(ReadOnlyMemory<byte> First, ReadOnlyMemory<byte> Last)
{
    /// <summary>Returns a range for each name, in ascending order.</summary>
    public static CellSpan[] OfEach(IEnumerable<ReadOnlyMemory<byte>> names)
    {
        CellSpan[] ranges = [.. names.Select(static name => new CellSpan(name, name))];
        Array.Sort(ranges, static (a, b) => a.First.Span.SequenceCompareTo(b.First.Span));
        return ranges;
    }

    public bool BeginsAfter(ReadOnlyMemory<byte> name) => First.Span.SequenceCompareTo(name.Span) > 0;

    public bool BeginsBefore(ReadOnlyMemory<byte> name) => First.Span.SequenceCompareTo(name.Span) < 0;

    public bool EndsBefore(ReadOnlyMemory<byte> name) => Last.Span.SequenceCompareTo(name.Span) < 0;
}
