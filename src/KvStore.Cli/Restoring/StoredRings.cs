using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Cli.Restoring;

/// <summary>Reads the decided rings in a node's journal (docs/internals/formats/journal.md), without an actor system.</summary>
internal static class StoredRings
{
    private const byte EventArea = 0x01, SnapshotArea = 0x03, RecordVersion = 1;

    private static readonly byte[] Prefix = DataKeys.Journal();

    /// <summary>The persistence id, with its length.</summary>
    private static ReadOnlySpan<byte> Id => "\0\u0004ring"u8;

    /// <summary>Returns the ring with the highest epoch, or null if the store has none.</summary>
    public static Ring? NewestIn(LsmStore store)
    {
        Ring? newest = null;
        using var records = store.NewIterator(new IterateOptions { Prefix = Prefix, FillCache = false });
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (In(records.Key, records.Value) is { } ring && (newest is null || ring.Epoch > newest.Epoch)) newest = ring;
        }
        return newest;
    }

    /// <summary>Returns the decided ring in an entry of a node's engine, or null for any other entry.</summary>
    /// <exception cref="WireFormatException">A newer release wrote the ring.</exception>
    public static Ring? In(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!key.StartsWith(Prefix) || key[Prefix.Length..] is not [EventArea or SnapshotArea, .. var id]
            || !id.StartsWith(Id) || value is not [RecordVersion, ..])
            return null;
        var bytes = value[(1 + sizeof(long))..].ToArray();
        using var reader = new BinaryReader(new MemoryStream(bytes));
        var (_, _, _, type) = (reader.ReadString(), reader.ReadString(), reader.ReadInt32(), reader.ReadString());
        return type == "ring" ? WireCodec.DecodeRing(bytes.AsMemory((int)reader.BaseStream.Position)) : null;
    }
}
