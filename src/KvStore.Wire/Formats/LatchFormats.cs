using System.Collections.Immutable;
using KvStore.Core.Latches;

namespace KvStore.Wire.Formats;

/// <summary>Latches: number 192.</summary>
internal static class LatchFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<LatchProtocol.LatchUpdate>(
            192,
            static (writer, message) =>
            {
                writer.Node(message.From);
                WriteStamps(writer, message.Released);
                WriteStamps(writer, message.Granted);
                writer.List(message.Claims, WriteClaim);
                writer.Flag(message.NeedsReply);
                writer.Number(message.IdleAt);
            },
            static (ref WireReader reader) => new(
                reader.Node(), ReadStamps(ref reader), ReadStamps(ref reader),
                reader.List(WireLimits.MaxList, itemSize: 2, ReadClaim), reader.Flag()) { IdleAt = reader.Number() }),
    ];

    private static void WriteStamps(WireWriter writer, ImmutableArray<ulong> stamps) =>
        writer.List(stamps, static (target, stamp) => target.Number(stamp));

    private static ImmutableArray<ulong> ReadStamps(ref WireReader reader) =>
        reader.List(WireLimits.MaxList, itemSize: 1, static (ref WireReader source) => source.Number());

    private static void WriteClaim(WireWriter writer, LatchAnnouncement claim)
    {
        writer.Number(claim.Stamp);
        writer.List(claim.Keys, static (target, key) => target.Number(key.Value));
    }

    private static LatchAnnouncement ReadClaim(ref WireReader reader) =>
        new(reader.Number(), reader.List(WireLimits.MaxList, itemSize: 1, ReadKey));

    private static LatchKey ReadKey(ref WireReader reader) => new((uint)reader.Number(uint.MaxValue));
}
