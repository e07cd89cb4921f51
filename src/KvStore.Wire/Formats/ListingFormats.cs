using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Wire.Formats;

/// <summary>Messages that list keys: numbers 28, 29, 45 and 46.</summary>
internal static class ListingFormats
{
    /// <summary>A key of one byte with its length.</summary>
    private const int MinKey = 2;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ReplicaProtocol.ListReplica>(
            28,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Bucket(message.Bucket);
                writer.Number(message.From.Value);
                writer.Count(message.Max);
                writer.Budget(message.Budget);
                WriteType(writer, message.Only);
                if (message.Pattern is null && message.Stored is null) return;
                writer.Flag(message.Pattern is not null);
                if (message.Pattern is { } pattern) writer.Bytes(pattern.Span);
                StoredPageFields.Write(writer, message.Stored);
            },
            static (ref WireReader reader) => new(
                reader.Epoch(), reader.Partition(), reader.Bucket(), Position(ref reader), reader.Count(WireLimits.MaxPage),
                reader.Budget())
            {
                Only = TypeOrNone(ref reader),
                Pattern = reader.HasMore && reader.Flag() ? reader.BareKey() : null,
                Stored = StoredPageFields.RangeOrNone(ref reader),
            }),
        new MessageFormat<ReplicaProtocol.ReplicaListed>(
            29,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.List(message.Page.Keys, static (target, key) => target.Bytes(key.Span));
                WriteNext(writer, message.Page.Next);
                StoredPageFields.Write(writer, message.Page.Stored);
            },
            static (ref WireReader reader) => new(
                reader.Node(),
                new KeyPage(
                    reader.List(WireLimits.MaxPage, MinKey, static (ref WireReader source) => source.BareKey()),
                    NextOrNone(ref reader)) { Stored = StoredPageFields.PageOrNone(ref reader) })),
        new MessageFormat<ClientProtocol.ListKeys>(
            45,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Bucket(message.Bucket);
                writer.Number(message.From.Value);
                writer.Count(message.Max);
                writer.Budget(message.Budget);
                WriteType(writer, message.Only);
                StoredPageFields.Write(writer, message.Stored);
                if (message.Pattern is not { } pattern) return;
                if (message.Stored is null) writer.Flag(false);
                writer.Bytes(pattern.Span);
            },
            static (ref WireReader reader) => new(
                reader.Request(), reader.Bucket(), Position(ref reader), reader.Count(WireLimits.MaxPage), reader.Budget())
            {
                Only = TypeOrNone(ref reader),
                Stored = StoredPageFields.RangeOrNone(ref reader),
                Pattern = reader.HasMore ? StoredPageFields.PatternOrNone(ref reader) : null,
            }),
        new MessageFormat<ClientProtocol.KeysListed>(
            46,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Byte((byte)message.Outcome.Result);
                writer.List(message.Outcome.Keys, static (target, listed) =>
                {
                    target.Bytes(listed.Key.Span);
                    target.Flag(listed.IsAgreed);
                });
                WriteNext(writer, message.Outcome.Next);
                StoredPageFields.Write(writer, message.Outcome.Stored);
            },
            static (ref WireReader reader) => new(
                reader.Request(),
                new ListOutcome(
                    reader.Choice<GetResult>(),
                    reader.List(
                        Quorum.MaxN * WireLimits.MaxPage, MinKey + 1,
                        static (ref WireReader source) => new ListedKey(source.BareKey(), source.Flag())),
                    NextOrNone(ref reader)) { Stored = StoredPageFields.PageOrNone(ref reader) })),
    ];

    private static void WriteNext(WireWriter writer, ScanPosition? next)
    {
        writer.Flag(next.HasValue);
        if (next is { } position)
            writer.Number(position.Value);
    }

    private static ScanPosition? NextOrNone(ref WireReader reader) => reader.Flag() ? Position(ref reader) : null;

    private static ScanPosition Position(ref WireReader reader) => new(reader.Number(ScanPosition.MaxValue));

    private static void WriteType(WireWriter writer, ObjectType? only)
    {
        writer.Flag(only.HasValue);
        if (only is { } type)
            writer.Byte((byte)type);
    }

    private static ObjectType? TypeOrNone(ref WireReader reader) =>
        reader.HasMore && reader.Flag() ? reader.Choice<ObjectType>() : null;
}
