using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>Pauses of writes: numbers 190 and 191.</summary>
internal static class PauseFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<PauseProtocol.PauseWrites>(
            190,
            static (writer, message) =>
            {
                writer.Request(message.Id);
                writer.Byte((byte)message.Step);
                writer.Bucket(message.Bucket);
                writer.List(message.Nodes, static (target, node) => target.Node(node));
                writer.Bytes(message.Pattern.Span);
            },
            static (ref WireReader reader) => new(
                reader.Request(), reader.Choice<PauseProtocol.Step>(), reader.Bucket(),
                reader.List(WireLimits.MaxList, NodeId.Size, static (ref WireReader source) => source.Node()),
                reader.CopyOfBytes(GlobPattern.MaxBytes))),
        new MessageFormat<PauseProtocol.PauseChecked>(
            191, static (writer, message) => writer.Flag(message.IsIntact), static (ref WireReader reader) => new(reader.Flag())),
    ];
}
