using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;
using KvStore.Core.Binary;
using KvStore.Core.Journals;

namespace KvStore.Persistence.Storage;

/// <summary>
/// Converts events and snapshots with the actor system's serializers. docs/internals/formats/event-journal.md has the format.
/// Thread-safe.
/// </summary>
/// <param name="system">The actor system.</param>
/// <param name="fallback">The name of the serializer for types without a binding; null for the system's.</param>
internal sealed class PayloadSerializer(ActorSystem system, string? fallback)
{
    public ReadOnlyMemory<byte> OfEvent(IPersistentRepresentation persistent, object payload)
    {
        var fields = Write(payload);
        fields.Count(persistent.Timestamp > 0 ? persistent.Timestamp : system.Scheduler.Now.UtcTicks);
        fields.Bytes(Encoding.UTF8.GetBytes(persistent.Manifest ?? ""));
        fields.Bytes(Encoding.UTF8.GetBytes(persistent.WriterGuid ?? ""));
        return fields.Written;
    }

    public Persistent ToEvent(string persistenceId, JournalEvent stored)
    {
        var reader = new FieldReader(stored.Payload);
        var (payload, timestamp) = (Read(ref reader), reader.Time());
        return new Persistent(
            payload, stored.SequenceNr, persistenceId, Text(ref reader), isDeleted: false, ActorRefs.NoSender, Text(ref reader),
            timestamp);
    }

    public ReadOnlyMemory<byte> OfSnapshot(object snapshot) => Write(snapshot).Written;

    public object ToSnapshot(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        return Read(ref reader);
    }

    private static string Text(ref FieldReader reader) => Encoding.UTF8.GetString(reader.Bytes().Span);

    private FieldBuffer Write(object payload)
    {
        var serializer = system.Serialization.FindSerializerFor(payload, fallback);
        // Actor references in the payload need the system's address.
        var bytes = Serialization.WithTransport(
            (ExtendedActorSystem)system, (serializer, payload), static state => state.serializer.ToBinary(state.payload));
        var manifest = Encoding.UTF8.GetBytes(Serialization.ManifestFor(serializer, payload) ?? "");
        var fields = new FieldBuffer(bytes.Length + manifest.Length + 80);
        fields.Number((uint)serializer.Identifier);
        fields.Bytes(manifest);
        fields.Bytes(bytes);
        return fields;
    }

    private object Read(ref FieldReader reader)
    {
        var (serializer, manifest) = ((int)reader.Number(), Text(ref reader));
        var bytes = reader.Bytes();
        return reader.IsValid
            ? system.Serialization.Deserialize(bytes.ToArray(), serializer, manifest)
            : throw new SerializationException("A stored event or snapshot was not written by this plugin, or is damaged.");
    }
}
