using KvStore.Core.Health;

namespace KvStore.Wire.Formats;

/// <summary>Probes for slow nodes: numbers 109 to 111.</summary>
internal static class HealthFormats
{
    private const ulong Full = 1, Damaged = 2;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<HealthProtocol.LagReport>(
            109, static (writer, message) => writer.Node(message.From), static (ref WireReader reader) => new(reader.Node())),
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
        writer.Number((storage.IsFull ? Full : 0) | (storage.IsDamaged ? Damaged : 0));
        writer.Duration(storage.RecentWrite);
    }

    public static StorageHealth Storage(this ref WireReader reader)
    {
        var writeDelay = reader.Duration();
        var readDelay = reader.Duration();
        var flags = reader.Number(Full | Damaged);
        return new(writeDelay, readDelay, (flags & Full) != 0)
        {
            RecentWrite = reader.Duration(), IsDamaged = (flags & Damaged) != 0,
        };
    }

    /// <summary>Writes a non-negative duration in ticks of 100 ns.</summary>
    public static void Duration(this WireWriter writer, TimeSpan value) => writer.Number((ulong)Math.Max(0, value.Ticks));

    public static TimeSpan Duration(this ref WireReader reader) => TimeSpan.FromTicks((long)reader.Number(long.MaxValue / 4));
}
