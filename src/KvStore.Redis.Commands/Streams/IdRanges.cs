namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// Generates entry IDs so that two sides of a network partition never generate the same one. A leader that a majority of the
/// primaries acknowledges uses the <em>common</em> range: 0, 1, 2 and so on, as in Redis. An isolated writer uses its own range,
/// <c>2^52 + counter * 2^32 + writer</c>, which stays below 2^53 for clients that parse numbers as doubles.
/// </summary>
internal static class IdRanges
{
    /// <summary>The range of <see cref="CommandContext.IsolatedWriter"/> 0, and of every ID that a client chose.</summary>
    public const uint Common = 0;

    private const ulong First = 1UL << 52, End = 1UL << 53;
    private const int WriterBits = 32;

    /// <summary>Returns the only range besides the common one that can hold an ID.</summary>
    public static uint WriterOf(StreamId id) => id.Sequence is >= First and < End ? (uint)(id.Sequence & uint.MaxValue) : Common;

    /// <summary>Returns the writer's next ID with this time, or null if it has none above the stream's last ID.</summary>
    public static StreamId? Next(StreamHeader header, ulong milliseconds, uint writer)
    {
        var (time, last) = header.LastId;
        if (milliseconds < time) return null;
        if (milliseconds > time || (writer != Common && last < First))
            return new StreamId(milliseconds, writer == Common ? 0 : First + writer);
        if (writer == Common && (last is < First or >= End || !header.HasIsolatedWriters))
            return last == ulong.MaxValue ? null : new StreamId(time, last + 1);
        if (last >= End) return null;
        var next = (((last >> WriterBits) + 1) << WriterBits) + writer;
        return next < End || writer == Common ? new StreamId(time, next) : null;
    }

    /// <summary>Returns the writer's next ID at this time or later, or null if the IDs are exhausted.</summary>
    public static StreamId? NextFrom(StreamHeader header, long now, uint writer)
    {
        var milliseconds = Math.Max((ulong)now, header.LastId.Milliseconds);
        return Next(header, milliseconds, writer)
            ?? (milliseconds == ulong.MaxValue ? null : Next(header, milliseconds + 1, writer));
    }
}
