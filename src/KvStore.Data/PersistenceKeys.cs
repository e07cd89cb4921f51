using System.Buffers.Binary;
using System.Text;

namespace KvStore.Data;

/// <summary>
/// The keys of the journal and the snapshots in a node's engine. They all start with <see cref="DataKeys.Journal"/>, so they are
/// not part of any partition, hash tree or stream. docs/internals/formats/node-data.md#the-nodes-journal specifies the format.
/// <para>Invariant: the events and the snapshots of one persistence id each form one range, ordered by sequence number.</para>
/// </summary>
internal static class PersistenceKeys
{
    /// <summary>The longest persistence id, in bytes.</summary>
    public const int MaxPersistenceId = 1024;

    private const byte EventArea = 0x01;
    private const byte HighestArea = 0x02;
    private const byte SnapshotArea = 0x03;

    private static readonly byte[] Prefix = DataKeys.Journal();

    /// <summary>One event.</summary>
    public static byte[] Event(string persistenceId, long sequenceNr) => Numbered(EventArea, persistenceId, sequenceNr);

    /// <summary>All events of one persistence id.</summary>
    public static byte[] Events(string persistenceId) => Of(EventArea, persistenceId, room: 0);

    /// <summary>The highest sequence number ever written: eight bytes, big-endian.</summary>
    public static byte[] Highest(string persistenceId) => Of(HighestArea, persistenceId, room: 0);

    /// <summary>One snapshot.</summary>
    public static byte[] Snapshot(string persistenceId, long sequenceNr) => Numbered(SnapshotArea, persistenceId, sequenceNr);

    /// <summary>All snapshots of one persistence id.</summary>
    public static byte[] Snapshots(string persistenceId) => Of(SnapshotArea, persistenceId, room: 0);

    /// <summary>The sequence number in the key of an event or a snapshot.</summary>
    public static long SequenceNrOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[^sizeof(long)..]);

    private static byte[] Numbered(byte area, string persistenceId, long sequenceNr)
    {
        var key = Of(area, persistenceId, sizeof(long));
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(key.Length - sizeof(long)), sequenceNr);
        return key;
    }

    private static byte[] Of(byte area, string persistenceId, int room)
    {
        var length = Encoding.UTF8.GetByteCount(persistenceId);
        if (length > MaxPersistenceId)
            throw new ArgumentException(
                $"A persistence id has at most {MaxPersistenceId} bytes, and this one has {length}. Nothing was written.",
                nameof(persistenceId));
        var key = new byte[Prefix.Length + 1 + sizeof(ushort) + length + room];
        Prefix.CopyTo(key, 0);
        key[Prefix.Length] = area;
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(Prefix.Length + 1), (ushort)length);
        Encoding.UTF8.GetBytes(persistenceId, key.AsSpan(Prefix.Length + 1 + sizeof(ushort)));
        return key;
    }
}
