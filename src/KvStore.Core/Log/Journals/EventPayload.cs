using System.Buffers;
using System.Text;
using KvStore.Core.Binary;

namespace KvStore.Core.Journals;

/// <summary>The content of <see cref="JournalEvent.Payload"/>.</summary>
/// <param name="Value">The serialized event.</param>
/// <param name="Timestamp">The time at which it was persisted, in .NET ticks.</param>
/// <param name="AdapterManifest">The manifest that its event adapter gave it.</param>
/// <param name="WriterGuid">Identifies the incarnation of the actor.</param>
internal readonly record struct EventPayload(SerializedValue Value, long Timestamp, string AdapterManifest, string WriterGuid)
{
    /// <summary>Begins the short form of a text. It does not occur in UTF-8.</summary>
    private const byte Packed = 0xFF;

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static EventPayload? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var value = SerializedValue.Read(ref reader);
        var time = reader.Time();
        var manifest = reader.Bytes();
        var writer = reader.Bytes();
        var payload = new EventPayload(
            value, time, manifest.Span is [Packed] ? value.Manifest : Encoding.UTF8.GetString(manifest.Span),
            writer.Span is [Packed, .. var digits] ? Convert.ToHexStringLower(digits) : Encoding.UTF8.GetString(writer.Span));
        return reader.IsValid ? payload : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = Value.ToFields();
        fields.Count(Timestamp);
        fields.Bytes(Encoding.UTF8.GetBytes(AdapterManifest));
        fields.Bytes(Encoding.UTF8.GetBytes(WriterGuid));
        return fields.Written;
    }

    /// <summary>A shorter form for imported journals, which the plugins of earlier releases do not open.</summary>
    public ReadOnlyMemory<byte> EncodePacked()
    {
        if (AdapterManifest != Value.Manifest) return Encode();
        var fields = Value.ToFields();
        fields.Count(Timestamp);
        fields.Bytes([Packed]);
        Span<byte> writer = stackalloc byte[17];
        writer[0] = Packed;
        if (WriterGuid.Length == 32 && !WriterGuid.AsSpan().ContainsAnyInRange('A', 'F')
            && Convert.FromHexString(WriterGuid.AsSpan(), writer[1..], out _, out _) == OperationStatus.Done)
            fields.Bytes(writer);
        else fields.Bytes(Encoding.UTF8.GetBytes(WriterGuid));
        return fields.Written;
    }
}

/// <summary>The output of an Akka.NET serializer. The parts of a snapshot, concatenated, encode one.</summary>
internal readonly record struct SerializedValue(int SerializerId, string Manifest, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The id in a value from an SQL row without one. Its manifest names a type, which selects the serializer.</summary>
    public const int NoSerializer = int.MinValue;

    public static SerializedValue Read(ref FieldReader reader) =>
        new((int)reader.Number(), Encoding.UTF8.GetString(reader.Bytes().Span), reader.Bytes());

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static SerializedValue? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var value = Read(ref reader);
        return reader.IsValid ? value : null;
    }

    /// <summary>Parses a snapshot's first part into the beginning of its value and the whole size; null if malformed.</summary>
    public static (SerializedValue Beginning, long Size)? DecodeBeginning(ReadOnlyMemory<byte> part)
    {
        var reader = new FieldReader(part);
        var serializer = reader.Number();
        var manifest = reader.Bytes();
        var size = reader.Count();
        if (!reader.IsValid) return null;
        var header = new FieldBuffer();
        header.Number(serializer);
        header.Bytes(manifest.Span);
        header.Count(size);
        return (new((int)serializer, Encoding.UTF8.GetString(manifest.Span), part[header.Written.Length..]), size);
    }

    public ReadOnlyMemory<byte> Encode() => ToFields().Written;

    /// <summary>The buffer has room for the other fields of an event.</summary>
    public FieldBuffer ToFields()
    {
        var fields = new FieldBuffer(Bytes.Length + Manifest.Length + 80);
        fields.Number((uint)SerializerId);
        fields.Bytes(Encoding.UTF8.GetBytes(Manifest));
        fields.Bytes(Bytes.Span);
        return fields;
    }
}
