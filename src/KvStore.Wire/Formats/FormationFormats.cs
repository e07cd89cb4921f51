using KvStore.Core.Membership;
using KvStore.Core.Placement;

namespace KvStore.Wire.Formats;

/// <summary>The formation of a cluster: numbers 140 to 144.</summary>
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
        new MessageFormat<FormationProtocol.Answer>(141, WriteAnswer, ReadAnswer),
        new MessageFormat<FormationProtocol.Admit>(
            142,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Text(message.Replaces);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Text())),
        new MessageFormat<FormationProtocol.SeedAnswer>(
            143,
            static (writer, message) =>
            {
                WriteAnswer(writer, message.Answer);
                writer.List(message.Others, static (target, address) => target.Text(address));
            },
            static (ref WireReader reader) => new(
                ReadAnswer(ref reader), reader.List(Ring.MaxMembers, 1, static (ref WireReader source) => source.Text()))),
        new MessageFormat<FormationProtocol.SeedQuery>(
            144,
            static (writer, message) =>
            {
                writer.Text(message.Query.From);
                writer.Flag(message.Query.Claims);
                writer.Text(message.Cluster);
                writer.Flag(message.IsToSeed);
            },
            static (ref WireReader reader) => new(new(reader.Text(), reader.Flag()), reader.Text(), reader.Flag())),
    ];

    private static void WriteAnswer(WireWriter writer, FormationProtocol.Answer message)
    {
        writer.Member(message.Node);
        writer.Byte((byte)message.State);
        writer.Flag(message.First is not null);
        if (message.First is { } ring) writer.Enclosed(ring, static (target, first) => target.Ring(first));
    }

    private static FormationProtocol.Answer ReadAnswer(ref WireReader reader) => new(
        reader.Member(), reader.Choice<FormationState>(),
        reader.Flag() ? reader.Enclosed(static (ref WireReader source) => source.Ring()) : null);
}
