using System.Collections.Immutable;
using KvStore.Core.Announcements;
using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>Announcements of changes: numbers 160 to 163.</summary>
internal static class AnnouncementFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<AnnouncementProtocol.RegisterInterests>(
            160,
            static (writer, message) =>
            {
                var content = message.Content;
                writer.Node(content.From);
                writer.Number(content.Session);
                writer.Number(content.Sequence);
                writer.List(content.Changes, static (writer, change) =>
                {
                    writer.Interest(change.Interest);
                    writer.Flag(change.IsAdded);
                });
                writer.Number((ulong)content.Setting.SetAt);
                writer.Count(content.Setting.Classes);
            },
            static (ref WireReader reader) => new(new Registration(
                reader.Node(), reader.Number(), reader.Number(),
                reader.List(
                    WireLimits.MaxBatch, 5, static (ref WireReader item) => new InterestChange(item.Interest(), item.Flag())),
                new EventSetting((long)reader.Number(long.MaxValue / 2), reader.Count(int.MaxValue))))),
        new MessageFormat<AnnouncementProtocol.Announced>(
            161,
            static (writer, message) =>
            {
                var content = message.Content;
                writer.Node(content.From);
                writer.Number(content.Session);
                writer.Number(content.Sequence);
                writer.Number(content.Confirmed);
                writer.Announcements(content.Items);
            },
            static (ref WireReader reader) => new(
                new AnnouncementBatch(reader.Node(), reader.Number(), reader.Number(), reader.Number(), reader.Announcements()))),
        new MessageFormat<AnnouncementProtocol.Watch>(
            162,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Request(message.Id);
                writer.Number(message.Replies);
                writer.Interest(message.Interest);
                writer.Flag(message.Ends);
            },
            static (ref WireReader reader) =>
                new(reader.Request(), reader.Request(), reader.Number(), reader.Interest(), reader.Flag())),
        new MessageFormat<AnnouncementProtocol.Watched>(
            163,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Node(message.Node);
                writer.Number(message.Replies);
                writer.Flag(message.LooksAgain);
                writer.Announcements(message.Changes);
            },
            static (ref WireReader reader) =>
                new(reader.Request(), reader.Node(), reader.Number(), reader.Flag(), reader.Announcements())),
    ];

    private static void Interest(this WireWriter writer, Interest interest)
    {
        writer.Byte((byte)interest.Kind);
        writer.Bucket(interest.Bucket);
        writer.Bytes(interest.Name.Span);
    }

    private static Interest Interest(this ref WireReader reader)
    {
        var kind = reader.Choice<InterestKind>();
        var bucket = reader.Bucket();
        // A copy, because an interest outlives its message.
        var name = reader.Bytes(Key.MaxLength).ToArray();
        return new Interest(kind, bucket, name.Length == 0 ? default : Key.Create(name));
    }

    private static void Announcements(this WireWriter writer, ImmutableArray<Announcement> items) =>
        writer.List(items, static (writer, item) =>
        {
            writer.Key(item.Key);
            writer.Byte((byte)item.Kind);
            writer.Number(item.Version);
            writer.Request(item.Author);
            writer.Number((ulong)item.ExpiredAt);
        });

    private static ImmutableArray<Announcement> Announcements(this ref WireReader reader) => reader.List(
        WireLimits.MaxBatch, 9,
        static (ref WireReader item) => new Announcement(item.Key(), item.Choice<AnnouncementKind>(), item.Number())
        {
            Author = item.Request(),
            ExpiredAt = (long)item.Number(long.MaxValue),
        });
}
