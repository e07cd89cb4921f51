using KvStore.Core.Membership;

namespace KvStore.Wire.Formats;

/// <summary>The formation of an embedded cluster: numbers 140 to 142.</summary>
internal static class FormationFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<FormationProtocol.Query>(
            140,
            static (writer, message) =>
            {
                writer.Text(message.From);
                writer.Flag(message.Claims);
            },
            static (ref WireReader reader) => new(reader.Text(), reader.Flag())),
        new MessageFormat<FormationProtocol.Answer>(
            141,
            static (writer, message) =>
            {
                writer.Member(message.Node);
                writer.Byte((byte)message.State);
                writer.Flag(message.First is not null);
                if (message.First is { } ring) writer.Enclosed(ring, static (target, first) => target.Ring(first));
            },
            static (ref WireReader reader) => new(
                reader.Member(), reader.Choice<FormationState>(),
                reader.Flag() ? reader.Enclosed(static (ref WireReader source) => source.Ring()) : null)),
        new MessageFormat<FormationProtocol.Admit>(
            142,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Text(message.Replaces);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Text())),
    ];
}
