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
                writer.Storage(message.Storage);
            },
            static (ref WireReader reader) => new(
                reader.Node(), reader.Duration(), reader.Storage())),
    ];

    public static void Storage(this WireWriter writer, StorageHealth storage)
    {
        writer.Duration(storage.WriteDelay);
        writer.Duration(storage.ReadDelay);
        writer.Flag(storage.IsFull);
        writer.Duration(storage.RecentWrite);
    }

    public static StorageHealth Storage(this ref WireReader reader) =>
        new(reader.Duration(), reader.Duration(), reader.Flag()) { RecentWrite = reader.Duration() };

    /// <summary>Writes a non-negative duration in ticks of 100 ns.</summary>
    public static void Duration(this WireWriter writer, TimeSpan value) => writer.Number((ulong)Math.Max(0, value.Ticks));

    public static TimeSpan Duration(this ref WireReader reader) => TimeSpan.FromTicks((long)reader.Number(long.MaxValue / 4));
}
