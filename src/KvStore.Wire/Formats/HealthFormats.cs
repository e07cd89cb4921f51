using KvStore.Core.Health;

namespace KvStore.Wire.Formats;

/// <summary>Probes for slow nodes: numbers 110 and 111.</summary>
internal static class HealthFormats
{
    public static readonly MessageFormat[] All =
    [
        new MessageFormat<HealthProtocol.Probe>(
            110,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Duration(message.SentAt);
            },
            static (ref WireReader reader) => new(reader.Node(), reader.Duration())),
        new MessageFormat<HealthProtocol.ProbeReply>(
            111,
            static (writer, message) =>
            {
                writer.Node(message.From);
                writer.Duration(message.SentAt);
                writer.Duration(message.Storage.WriteDelay);
                writer.Duration(message.Storage.ReadDelay);
                writer.Flag(message.Storage.IsFull);
            },
            static (ref WireReader reader) => new(
                reader.Node(), reader.Duration(), new StorageHealth(reader.Duration(), reader.Duration(), reader.Flag()))),
    ];

    /// <summary>Writes a non-negative duration in ticks of 100 ns.</summary>
    public static void Duration(this WireWriter writer, TimeSpan value) => writer.Number((ulong)Math.Max(0, value.Ticks));

    public static TimeSpan Duration(this ref WireReader reader) => TimeSpan.FromTicks((long)reader.Number(long.MaxValue / 4));
}
