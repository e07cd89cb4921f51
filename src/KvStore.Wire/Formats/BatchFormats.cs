using System.Runtime.InteropServices;
using KvStore.Core.Clocks;
using KvStore.Core.Links;

namespace KvStore.Wire.Formats;

/// <summary>The envelope of other messages: number 80 (81 is retired).</summary>
internal static class BatchFormats
{
    private const int MinItem = 3;
    private const byte PartFlag = 0x80;
    private const byte EntriesFlag = 0x40;

    /// <summary>The maximum time to a message's deadline, in microseconds: one hour.</summary>
    private const ulong MaxLeft = 3_600_000_000;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<NodeProtocol.Batch>(
            80,
            static (writer, message) =>
            {
                var batch = message.Content;
                writer.Number(batch.Process);
                writer.Number(batch.To);
                writer.Number(batch.Number);
                writer.Number(batch.Acknowledged);
                writer.Flag(batch.WantsAck);
                writer.Number((ulong)batch.SentAt.Ticks);
                writer.Count(batch.Items.Length);
                foreach (ref readonly var item in batch.Items.AsSpan())
                    WriteItem(writer, item, batch.SentAt);
                writer.CutStamp(message.Stamp);
            },
            static (ref WireReader reader) => new(ReadBatch(ref reader)) { Stamp = reader.CutStamp() }),
    ];

    /// <summary>Writes the last field of a message, which earlier cluster versions lack.</summary>
    public static void CutStamp(this WireWriter writer, long stamp)
    {
        if (stamp != 0)
            writer.Number((ulong)stamp);
    }

    public static long CutStamp(this ref WireReader reader) => reader.HasMore ? (long)reader.Number(StampClock.Max) : 0;

    private static LinkBatch ReadBatch(ref WireReader reader)
    {
        var process = reader.Number();
        var to = reader.Number();
        var number = reader.Number();
        var acknowledged = reader.Number();
        var wantsAck = reader.Flag();
        var sentAt = TimeSpan.FromTicks((long)reader.Number(long.MaxValue / 2));
        var items = new LinkItem[reader.Items(WireLimits.MaxBatch, MinItem)];
        for (var i = 0; i < items.Length; i++)
            items[i] = ReadItem(ref reader, sentAt);
        return new LinkBatch(
            process, to, number, acknowledged, wantsAck, sentAt, ImmutableCollectionsMarshal.AsImmutableArray(items));
    }

    /// <summary>Writes an item. The deadline is 1 plus the microseconds left when the batch was sent, or 0 for none.</summary>
    private static void WriteItem(WireWriter writer, in LinkItem item, TimeSpan sentAt)
    {
        var isPart = item.PartsOf != 0 || item.Kind == LinkItemKind.Part;
        writer.Byte((byte)((byte)item.Kind | (isPart ? PartFlag : 0) | (item.Entries > 0 ? EntriesFlag : 0)));
        writer.Number(item.Correlation);
        writer.Number(
            item.Due == TimeSpan.MaxValue ? 0 : 1 + (ulong)Math.Max(0, (item.Due - sentAt).Ticks / TimeSpan.TicksPerMicrosecond));
        if (isPart)
        {
            writer.Number(item.PartsOf);
            writer.Count(item.Offset);
        }

        if (item.Entries > 0)
            writer.Count(item.Entries);
        writer.Bytes(item.Body.Span);
    }

    private static LinkItem ReadItem(ref WireReader reader, TimeSpan sentAt)
    {
        var flags = reader.Byte();
        var kind = (LinkItemKind)(flags & ~(PartFlag | EntriesFlag));
        var isPart = (flags & PartFlag) != 0;
        if (kind > LinkItemKind.Part)
            throw new WireFormatException($"{flags} is not a message kind");
        var correlation = reader.Number();
        var left = reader.Number(MaxLeft);
        var due = left == 0 ? TimeSpan.MaxValue : sentAt + TimeSpan.FromTicks((long)(left - 1) * TimeSpan.TicksPerMicrosecond);
        var (partsOf, offset) = isPart ? (reader.Number(), reader.Count(WireLimits.MaxMessage)) : (0, 0);
        var entries = (ushort)((flags & EntriesFlag) != 0 ? reader.Count(BatchProtocol.MaxEntries) : 0);
        return new LinkItem(kind, correlation, due, partsOf, offset, reader.Bytes(WireLimits.MaxPart)) { Entries = entries };
    }
}
