using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>An entry of a stream.</summary>
/// <param name="Id">Its ID.</param>
/// <param name="Range">The range in which it is stored (<see cref="IdRanges"/>).</param>
/// <param name="Encoded">Its fields, as the value of its cell.</param>
internal readonly record struct StreamEntry(StreamId Id, uint Range, ReadOnlyMemory<byte> Encoded)
{
    /// <summary>Creates an entry of the common range from alternating names and values.</summary>
    public static StreamEntry Of(StreamId id, IReadOnlyList<ReadOnlyMemory<byte>> fields)
    {
        var buffer = new byte[ClockCodec.MaxVarint + fields.Sum(text => text.Length + ClockCodec.MaxVarint)];
        var writer = new FieldWriter(buffer);
        writer.Count(fields.Count);
        foreach (var text in fields) writer.Bytes(text);
        return new StreamEntry(id, IdRanges.Common, buffer.AsMemory(0, writer.Length));
    }

    public static StreamEntry Of(Member cell) => new(CellNames.IdOf(cell), CellNames.RangeOf(cell), cell.Value);

    /// <summary>Decodes the alternating names and values. A name may occur more than once.</summary>
    public ReadOnlyMemory<byte>[] Fields()
    {
        var reader = new FieldReader(Encoded);
        var fields = new ReadOnlyMemory<byte>[reader.Items()];
        for (var i = 0; i < fields.Length; i++) fields[i] = reader.Bytes();
        return fields;
    }

    public Member ToCell() => new(CellNames.Entry(Range, Id), Encoded);
}
