using System.Buffers.Binary;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;

namespace KvStore.Data;

/// <summary>Encodes the last known positions of the other members.</summary>
internal static class PeerPositionsRecord
{
    private const int DataSetAt = NodeId.Size, StartAt = DataSetAt + sizeof(ulong), ProcessAt = StartAt + sizeof(uint);
    private const int SyncedAt = ProcessAt + sizeof(ulong), EntrySize = SyncedAt + sizeof(ulong);

    public static byte[] Write(IReadOnlyList<(NodeId Peer, DataPosition Position)> positions)
    {
        var bytes = new byte[positions.Count * EntrySize];
        var entry = bytes.AsSpan();
        foreach (var (peer, position) in positions)
        {
            peer.Write(entry);
            BinaryPrimitives.WriteUInt64BigEndian(entry[DataSetAt..], position.DataSet);
            BinaryPrimitives.WriteUInt32BigEndian(entry[StartAt..], position.Start);
            BinaryPrimitives.WriteUInt64BigEndian(entry[ProcessAt..], position.Process);
            BinaryPrimitives.WriteUInt64BigEndian(entry[SyncedAt..], position.Synced);
            entry = entry[EntrySize..];
        }
        return bytes;
    }

    /// <summary>Returns a peer's position, or null if the record has none.</summary>
    public static DataPosition? Find(ReadOnlySpan<byte> record, NodeId peer)
    {
        for (var entry = record; entry.Length >= EntrySize; entry = entry[EntrySize..])
        {
            if (NodeId.Read(entry[..NodeId.Size]) != peer) continue;
            return new DataPosition(
                BinaryPrimitives.ReadUInt64BigEndian(entry[DataSetAt..]), BinaryPrimitives.ReadUInt32BigEndian(entry[StartAt..]),
                BinaryPrimitives.ReadUInt64BigEndian(entry[ProcessAt..]),
                BinaryPrimitives.ReadUInt64BigEndian(entry[SyncedAt..]));
        }
        return null;
    }
}
