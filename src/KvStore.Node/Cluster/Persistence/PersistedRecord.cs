using System.Text;
using Akka.Actor;

namespace KvStore.Node.Persistence;

/// <summary>
/// One stored event or snapshot: its timestamp, its writer, and its payload with the information to deserialize it. Immutable.
/// </summary>
/// <param name="Timestamp">UTC ticks.</param>
/// <param name="WriterGuid">The instance of the actor that wrote it; empty for a snapshot.</param>
/// <param name="EventManifest">The event's own manifest, as the actor supplied it.</param>
/// <param name="Payload">The event or snapshot.</param>
internal sealed record PersistedRecord(long Timestamp, string WriterGuid, string EventManifest, object Payload)
{
    private const byte Version = 1;

    /// <summary>Serializes the record, with the serializer that is bound to the payload's type.</summary>
    /// <exception cref="Exception">Any exception of the serializer: the payload cannot be stored.</exception>
    public byte[] Write(ActorSystem system)
    {
        var serializer = system.Serialization.FindSerializerFor(Payload);
        var payload = serializer.ToBinary(Payload);
        using var buffer = new MemoryStream(payload.Length + 64);
        using (var writer = new BinaryWriter(buffer, Encoding.UTF8))
        {
            writer.Write(Version);
            writer.Write(Timestamp);
            writer.Write(WriterGuid);
            writer.Write(EventManifest);
            writer.Write(serializer.Identifier);
            writer.Write(Akka.Serialization.Serialization.ManifestFor(serializer, Payload));
            writer.Write(payload);
        }
        return buffer.ToArray();
    }

    /// <exception cref="InvalidDataException">The bytes are not a record, or a newer release wrote them.</exception>
    /// <exception cref="Exception">Any exception of the payload's serializer.</exception>
    public static PersistedRecord Read(ActorSystem system, byte[] bytes)
    {
        var (timestamp, writer, manifest, serializer, payloadManifest, payload) = PartsOf(bytes);
        return new PersistedRecord(
            timestamp, writer, manifest, system.Serialization.Deserialize(payload, serializer, payloadManifest));
    }

    /// <exception cref="InvalidDataException">As for <see cref="Read"/>.</exception>
    internal static (long Timestamp, string Writer, string Manifest, int Serializer, string PayloadManifest, byte[] Payload)
        PartsOf(byte[] bytes)
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes), Encoding.UTF8);
            var version = reader.ReadByte();
            if (version is not Version)
                throw new InvalidDataException(
                    $"A record of the journal has the version {version}, and this release reads {Version}.");
            var timestamp = reader.ReadInt64();
            var writer = reader.ReadString();
            var manifest = reader.ReadString();
            var serializer = reader.ReadInt32();
            var payloadManifest = reader.ReadString();
            return (timestamp, writer, manifest, serializer, payloadManifest,
                reader.ReadBytes(bytes.Length - (int)reader.BaseStream.Position));
        }
        catch (Exception problem) when (problem is IOException or FormatException)
        {
            throw new InvalidDataException("A record of the journal is truncated, or contains an invalid length.", problem);
        }
    }
}
