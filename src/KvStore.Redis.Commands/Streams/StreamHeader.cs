using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Causality;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// The counters of a stream. They are stored in a cell's name, so concurrent versions all survive a merge, and
/// <see cref="Join"/> combines them. The cell also keeps a stream without entries in existence.
/// </summary>
/// <param name="LastId">The highest ID that was ever added.</param>
/// <param name="MaxDeletedId">The highest ID that XDEL has removed.</param>
/// <param name="Added">The number of entries that were ever added, by range (<see cref="IdRanges"/>).</param>
internal sealed record StreamHeader(StreamId LastId, StreamId MaxDeletedId, ImmutableSortedDictionary<uint, long> Added)
{
    public static readonly StreamHeader New = new(StreamId.Zero, StreamId.Zero, ImmutableSortedDictionary<uint, long>.Empty);

    public long EntriesAdded => Added.Values.Aggregate(0L, Sum);

    /// <summary>Whether entries may have arrived out of order.</summary>
    public bool HasIsolatedWriters => Added.Count > (Added.ContainsKey(IdRanges.Common) ? 1 : 0);

    public static StreamHeader Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var last = new StreamId(reader.Number(), reader.Number());
        var deleted = new StreamId(reader.Number(), reader.Number());
        var added = New.Added;
        for (var left = reader.Items(); left > 0; left--)
            added = added.SetItem((uint)reader.Count(uint.MaxValue), reader.Count(long.MaxValue));
        return new StreamHeader(last, deleted, added);
    }

    public static StreamHeader Join(StreamHeader a, StreamHeader b) => new(
        StreamId.Max(a.LastId, b.LastId), StreamId.Max(a.MaxDeletedId, b.MaxDeletedId),
        a.Added.SetItems(b.Added.Where(range => range.Value > a.Added.GetValueOrDefault(range.Key))));

    public StreamHeader AfterAdding(StreamId id, uint range) =>
        this with { LastId = id, Added = Added.SetItem(range, Sum(Added.GetValueOrDefault(range), 1)) };

    /// <summary>Returns the header with another total, keeping the record of which ranges were used.</summary>
    public StreamHeader WithEntriesAdded(long count) =>
        this with { Added = Added.ToImmutableSortedDictionary(range => range.Key, _ => 0L).SetItem(IdRanges.Common, count) };

    public byte[] Encode()
    {
        var buffer = new byte[(5 + 2 * Added.Count) * ClockCodec.MaxVarint];
        var writer = new FieldWriter(buffer);
        writer.Number(LastId.Milliseconds);
        writer.Number(LastId.Sequence);
        writer.Number(MaxDeletedId.Milliseconds);
        writer.Number(MaxDeletedId.Sequence);
        writer.Count(Added.Count);
        foreach (var (range, count) in Added)
        {
            writer.Number(range);
            writer.Count(count);
        }
        return buffer[..writer.Length];
    }

    /// <summary>Adds without overflow: XSETID can set any count.</summary>
    private static long Sum(long a, long b) => a + Math.Min(b, long.MaxValue - a);
}
