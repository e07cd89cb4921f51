using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>Commands routed to their keys, and messages between partition leaders: numbers 90 to 97.</summary>
internal static class CommandFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<ClientProtocol.RunCommand>(
            90,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Key(message.Key);
                writer.Bytes(message.Invocation.Span);
                writer.Budget(message.Budget);
                writer.Flag(message.IsRepeat);
                writer.Number(message.Settled);
                writer.Epoch(message.ForwardedAtEpoch);
                if (message.ReplyLimit > 0 || message.IsInspection) writer.Count(message.ReplyLimit);
                if (message.IsInspection) writer.Flag(true);
            },
            static (ref WireReader reader) =>
                new(reader.Request(), reader.Key(), reader.Bytes(WireLimits.MaxCommand), reader.Budget())
                {
                    IsRepeat = reader.Flag(),
                    Settled = reader.Number(),
                    ForwardedAtEpoch = reader.Epoch(),
                    ReplyLimit = reader.HasMore ? reader.Count(int.MaxValue) : 0,
                    IsInspection = reader.HasMore && reader.Flag(),
                }),
        new MessageFormat<ClientProtocol.CommandDone>(
            91,
            static (writer, message) =>
            {
                writer.Request(message.Request);
                writer.Byte((byte)message.Result);
                writer.Byte((byte)message.Failure);
                writer.Bytes(message.Answer.Span);
            },
            static (ref WireReader reader) => new(
                reader.Request(), reader.Choice<RequestResult>(), reader.Choice<CommandFailure>(),
                reader.Bytes(WireLimits.MaxCommand))),
        new MessageFormat<ReplicaProtocol.LeadershipRequest>(
            92,
            static (writer, message) =>
            {
                writer.Epoch(message.Epoch);
                writer.Partition(message.Partition);
                writer.Node(message.From);
                writer.Node(message.For);
                writer.Number(message.Number);
                writer.List(message.Unreachable, static (target, node) => target.Node(node));
            },
            static (ref WireReader reader) => new(
                reader.Epoch(), reader.Partition(), reader.Node(), reader.Node(), reader.Number(),
                reader.List(2 * Quorum.MaxN, NodeId.Size, static (ref WireReader source) => source.Node()))),
        new MessageFormat<ReplicaProtocol.LeadershipYielded>(
            93,
            static (writer, message) =>
            {
                writer.Node(message.Node);
                writer.Partition(message.Partition);
                writer.Node(message.For);
                writer.Number(message.Number);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Partition(), reader.Node(), reader.Number())),
    ];
}
