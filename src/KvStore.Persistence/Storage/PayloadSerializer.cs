using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;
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
    public ReadOnlyMemory<byte> OfEvent(IPersistentRepresentation persistent, object payload) => new EventPayload(
        Write(payload), persistent.Timestamp > 0 ? persistent.Timestamp : system.Scheduler.Now.UtcTicks,
        persistent.Manifest ?? "", persistent.WriterGuid ?? "").Encode();

    public Persistent ToEvent(string persistenceId, JournalEvent stored)
    {
        var (value, timestamp, manifest, writer) = EventPayload.Decode(stored.Payload) ?? throw Damaged();
        return new Persistent(
            Read(value), stored.SequenceNr, persistenceId, manifest, isDeleted: false, ActorRefs.NoSender, writer, timestamp);
    }

    public ReadOnlyMemory<byte> OfSnapshot(object snapshot) => Write(snapshot).Encode();

    public object ToSnapshot(ReadOnlyMemory<byte> bytes) => Read(SerializedValue.Decode(bytes) ?? throw Damaged());

    private static SerializationException Damaged() =>
        new("A stored event or snapshot was not written by this plugin, or is damaged.");

    private SerializedValue Write(object payload)
    {
        var serializer = system.Serialization.FindSerializerFor(payload, fallback);
        // Actor references in the payload need the system's address.
        var bytes = Serialization.WithTransport(
            (ExtendedActorSystem)system, (serializer, payload), static state => state.serializer.ToBinary(state.payload));
        return new SerializedValue(serializer.Identifier, Serialization.ManifestFor(serializer, payload) ?? "", bytes);
    }

    private object Read(SerializedValue value)
    {
        if (value.SerializerId != SerializedValue.NoSerializer)
            return system.Serialization.Deserialize(value.Bytes.ToArray(), value.SerializerId, value.Manifest);
        var type = Type.GetType(value.Manifest, throwOnError: true)!;
        return Serialization.WithTransport(
            (ExtendedActorSystem)system, (Serializer: system.Serialization.FindSerializerForType(type, fallback), value, type),
            static state => state.Serializer.FromBinary(state.value.Bytes.ToArray(), state.type));
    }
}
