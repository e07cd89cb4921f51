using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Causality;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// How far a consumer group has read. It is kept for each range (<see cref="IdRanges"/>), because a merge adds entries below IDs
/// that the group has delivered, but never below a delivered ID of their own range. Stored like a <see cref="StreamHeader"/>.
/// </summary>
/// <param name="Start">The ID that the group was created at or set to. Entries up to it are not delivered.</param>
/// <param name="EntriesRead">Redis's count of delivered entries, or <see cref="Unknown"/>.</param>
/// <param name="Delivered">The last delivered ID of each range that the group has read from since.</param>
internal sealed record GroupPosition(StreamId Start, long EntriesRead, ImmutableSortedDictionary<uint, StreamId> Delivered)
{
    public const long Unknown = -1;

    public StreamId LastId => Delivered.Values.Aggregate(Start, StreamId.Max);

    public static GroupPosition At(StreamId start, long entriesRead) =>
        new(start, entriesRead, ImmutableSortedDictionary<uint, StreamId>.Empty);

    public static GroupPosition Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var position = At(new StreamId(reader.Number(), reader.Number()), reader.Signed());
        for (var left = reader.Items(); left > 0; left--)
            position = position.After((uint)reader.Count(uint.MaxValue), new StreamId(reader.Number(), reader.Number()));
        return position;
    }

    /// <summary>Combines concurrent versions. The lower start wins, so that the group skips no entry that either needs.</summary>
    public static GroupPosition Join(GroupPosition a, GroupPosition b) => new(
        a.Start < b.Start ? a.Start : b.Start, Math.Max(a.EntriesRead, b.EntriesRead),
        a.Delivered.SetItems(b.Delivered.Where(range => range.Value > a.Delivered.GetValueOrDefault(range.Key))));

    /// <summary>Returns the ID above which the entries of a range are still to be delivered.</summary>
    public StreamId In(uint range) => StreamId.Max(Start, Delivered.GetValueOrDefault(range));

    public GroupPosition After(uint range, StreamId id) => this with { Delivered = Delivered.SetItem(range, id) };

    public byte[] Encode()
    {
        var buffer = new byte[(4 + 3 * Delivered.Count) * ClockCodec.MaxVarint];
        var writer = new FieldWriter(buffer);
        writer.Number(Start.Milliseconds);
        writer.Number(Start.Sequence);
        writer.Signed(EntriesRead);
        writer.Count(Delivered.Count);
        foreach (var (range, id) in Delivered)
        {
            writer.Number(range);
            writer.Number(id.Milliseconds);
            writer.Number(id.Sequence);
        }
        return buffer[..writer.Length];
    }
}
