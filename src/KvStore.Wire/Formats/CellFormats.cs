using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Wire.Formats;

/// <summary>Messages that fetch the cells of a large object: numbers 106 and 107.</summary>
internal static class CellFormats
{
    private const int ShortestRange = 4;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ReplicaProtocol.AskCells>(
            106,
            static (writer, message) =>
            {
                writer.Partition(message.Partition);
                writer.Key(message.Key);
                writer.Number(message.Hash);
                writer.List(message.Queries, WriteQuery);
            },
            static (ref WireReader reader) =>
                new(
                    reader.Partition(), reader.Key(), reader.Number(),
                    reader.List(CellSource.MaxQueries, ShortestRange, ReadQuery))),
        new MessageFormat<ReplicaProtocol.CellsReply>(
            107,
            static (writer, message) =>
            {
                writer.State(message.State);
                writer.List(message.Pieces, WritePiece);
            },
            static (ref WireReader reader) =>
            {
                var state = reader.State();
                return new(state, ReadPieces(ref reader, state.Context));
            }),
    ];

    private static void WriteRange(WireWriter writer, CellRange range)
    {
        writer.Byte((byte)range.Type);
        writer.Bytes(range.From.Span);
        writer.Bytes(range.To.Span);
    }

    private static CellRange ReadRange(ref WireReader reader) => new(
        (ObjectType)reader.Choice((byte)ObjectTypes.Last, (byte)ObjectType.Hash), reader.Bytes(WireLimits.MaxValue),
        reader.Bytes(WireLimits.MaxValue));

    private static void WriteQuery(WireWriter writer, CellRangeQuery query)
    {
        WriteRange(writer, query.Range);
        writer.Number((ulong)query.Held);
    }

    private static CellRangeQuery ReadQuery(ref WireReader reader) =>
        new(ReadRange(ref reader), (long)reader.Number(long.MaxValue));

    private static void WritePiece(WireWriter writer, CellRangeContent piece)
    {
        WriteRange(writer, piece.Range);
        writer.Number(piece.Sum);
        writer.Bytes(piece.Cells is { } cells ? CellCodec.Write(cells).Span : []);
    }

    private static ImmutableArray<CellRangeContent> ReadPieces(ref WireReader source, VersionVector clock) =>
        source.List(CellSource.MaxQueries * CellSource.Fanout, ShortestRange, (ref WireReader reader) =>
        {
            var range = ReadRange(ref reader);
            var sum = reader.Number();
            var bytes = reader.Bytes(WireLimits.MaxState);
            if (bytes.IsEmpty) return new CellRangeContent(range, sum, Cells: null);
            return CellCodec.Read(bytes, range.Type, clock) is { } cells
                && Array.TrueForAll(cells, cell => range.Contains(cell.Name.Span))
                ? new CellRangeContent(range, sum, cells)
                : throw new WireFormatException("The cells of a range are damaged.");
        });
}
