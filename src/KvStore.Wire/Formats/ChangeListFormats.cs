using KvStore.Core.Changes;

namespace KvStore.Wire.Formats;

/// <summary>Change lists: numbers 196 and 197.</summary>
internal static class ChangeListFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ChangeListProtocol.ListChanges>(
            196,
            static (writer, message) =>
            {
                writer.Bucket(message.Bucket);
                writer.Epoch(message.Epoch);
                writer.RecordOrNone(message.After);
                writer.RecordOrNone(message.Through);
            },
            static (ref WireReader reader) => new(reader.Bucket(), reader.Epoch(), reader.RecordOrNone(), reader.RecordOrNone())),
        new MessageFormat<ChangeListProtocol.ChangesListed>(
            197,
            static (writer, message) =>
            {
                writer.RecordOrNone(message.Page?.Through);
                if (message.Page is not { } page) return;
                writer.Bytes(page.Entries.Span);
                writer.Flag(page.HasGap);
                writer.Flag(page.IsAtEnd);
            },
            static (ref WireReader reader) => new(reader.RecordOrNone() is { } through
                ? new ListPage(reader.Entries(), through, reader.Flag(), reader.Flag())
                : null)),
    ];

    private static void RecordOrNone(this WireWriter writer, RecordNumber? record)
    {
        writer.Flag(record is not null);
        if (record is not { } number) return;
        writer.Number(number.Start);
        writer.Number(number.Counter);
    }

    private static RecordNumber? RecordOrNone(this ref WireReader reader) =>
        reader.Flag() ? new RecordNumber((uint)reader.Number(uint.MaxValue), reader.Number()) : null;

    private static ReadOnlyMemory<byte> Entries(this ref WireReader reader)
    {
        ReadOnlyMemory<byte> entries = reader.CopyOfBytes(WireLimits.MaxValue);
        return ChangeEntry.ReadAll(entries) is null ? throw new WireFormatException("a change list is malformed") : entries;
    }
}
