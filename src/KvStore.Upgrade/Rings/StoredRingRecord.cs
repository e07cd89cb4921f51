using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Upgrade.Rings;

/// <summary>
/// An event or snapshot of the ring's journal (docs/internals/formats/node-data.md#the-nodes-journal). Immutable.
/// </summary>
/// <param name="Header">The bytes before the payload.</param>
/// <param name="Manifest">The kind of record.</param>
/// <param name="Payload">The encoded ring or vote.</param>
internal sealed record StoredRingRecord(ReadOnlyMemory<byte> Header, string Manifest, ReadOnlyMemory<byte> Payload)
{
    private const byte Version = 1;
    private const int SerializerId = 4002;
    private const string DecidedManifest = "ring", VotedManifest = "vote";

    public bool IsDecided => Manifest == DecidedManifest;

    /// <summary>Returns null if the bytes are not a record of this release's format.</summary>
    public static StoredRingRecord? Read(byte[] bytes)
    {
        if (bytes is not [Version, ..]) return null;
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes));
            reader.BaseStream.Position = 1 + sizeof(long);
            _ = reader.ReadString(); // the writer
            _ = reader.ReadString(); // the event's own manifest
            _ = reader.ReadInt32(); // the serializer
            var manifest = reader.ReadString();
            var payloadStart = (int)reader.BaseStream.Position;
            return new StoredRingRecord(bytes.AsMemory(0, payloadStart), manifest, bytes.AsMemory(payloadStart));
        }
        catch (Exception problem) when (problem is IOException or FormatException)
        {
            return null;
        }
    }

    public static byte[] EncodeDecided(Ring ring)
    {
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        writer.Write(Version);
        writer.Write(0L); // the timestamp
        writer.Write(""); // the writer
        writer.Write(""); // the event's own manifest
        writer.Write(SerializerId);
        writer.Write(DecidedManifest);
        writer.Write(WireCodec.EncodeRing(ring));
        return buffer.ToArray();
    }

    /// <summary>Returns the record with its ring raised by <see cref="OldRings.Raise"/>, or null if it needs no change.</summary>
    /// <exception cref="WireFormatException">The payload cannot be read.</exception>
    public byte[]? Raised()
    {
        if (IsDecided) return RaisedRing(Payload) is { } raised ? [.. Header.Span, .. raised] : null;
        if (Manifest != VotedManifest) return null;
        var (slot, vote) = WireCodec.DecodeVote(Payload);
        if (vote.Value is not { Level: < OldRings.ConvertedVersion } ring) return null;
        return [.. Header.Span, .. WireCodec.EncodeVote(slot, vote with { Value = OldRings.Raise(ring) })];
    }

    /// <summary>Raises an encoded ring. Returns null if it needs no change.</summary>
    public static byte[]? RaisedRing(ReadOnlyMemory<byte> encoded)
    {
        var ring = WireCodec.DecodeRing(encoded);
        return ring.Level < OldRings.ConvertedVersion ? WireCodec.EncodeRing(OldRings.Raise(ring)) : null;
    }
}
