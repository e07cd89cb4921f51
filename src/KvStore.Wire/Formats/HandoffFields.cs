using System.Diagnostics;
using KvStore.Core.HandoffStreams;

namespace KvStore.Wire.Formats;

/// <summary>Encodes handoff messages. Kind numbers are never reused (2 and 5 are retired).</summary>
internal static class HandoffFields
{
    private const int MinItem = 6;

    public static void Handoff(this WireWriter writer, HandoffMessage message)
    {
        writer.Byte((byte)KindOf(message));
        writer.Partition(message.Handoff.Partition);
        writer.Node(message.Handoff.Source);
        writer.Node(message.Handoff.Receiver);
        writer.Epoch(message.Handoff.Epoch);
        writer.Number(message.Session);
        switch (message)
        {
            case HandoffMessage.Request request:
                writer.KeyOrNone(request.After);
                break;
            case HandoffMessage.Batch batch:
                writer.Number(batch.Number);
                writer.KeyOrNone(batch.After);
                writer.List(batch.Items, static (target, item) => target.Item(item));
                writer.Flag(batch.IsLast);
                writer.Vector(batch.Seen);
                break;
            case HandoffMessage.Acknowledge acknowledge:
                writer.Number(acknowledge.Number);
                break;
        }
    }

    public static HandoffMessage Handoff(this ref WireReader reader)
    {
        var kind = reader.Choice<MessageKind>();
        var handoff = new HandoffId(reader.Partition(), reader.Node(), reader.Node(), reader.Epoch());
        var session = reader.Number();
        return kind switch
        {
            MessageKind.Request => new HandoffMessage.Request(handoff, session, reader.KeyOrNone()),
            MessageKind.Acknowledge => new HandoffMessage.Acknowledge(handoff, session, reader.Number()),
            MessageKind.Cancel => new HandoffMessage.Cancel(handoff, session),
            MessageKind.Batch => new HandoffMessage.Batch(
                handoff, session, reader.Number(), reader.KeyOrNone(),
                reader.List(WireLimits.MaxList, MinItem, static (ref WireReader source) => source.Item()), reader.Flag(),
                reader.Vector()),
            _ => throw new UnreachableException(),
        };
    }

    private static MessageKind KindOf(HandoffMessage message) => message switch
    {
        HandoffMessage.Request => MessageKind.Request,
        HandoffMessage.Batch => MessageKind.Batch,
        HandoffMessage.Acknowledge => MessageKind.Acknowledge,
        _ => MessageKind.Cancel,
    };

    private static void Item(this WireWriter writer, HandoffItem item)
    {
        writer.Key(item.Key);
        writer.Flag(item.Register is not null);
        if (item.Register is not null)
            writer.State(item.Register);
        else
            writer.State(item.Siblings!);
    }

    private static HandoffItem Item(this ref WireReader reader)
    {
        var key = reader.Key();
        return reader.Flag() ? HandoffItem.Of(key, reader.RegisterState()) : HandoffItem.Of(key, reader.State());
    }

    private enum MessageKind : byte
    {
        Request = 1,
        Acknowledge = 3,
        Cancel = 4,
        Batch = 6,
    }
}
