using System.Buffers.Binary;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Upgrade.Rings;

/// <summary>
/// Reads and converts the rings in a node's engine, without an actor system. Its methods throw
/// <see cref="WireFormatException"/> for a ring that they cannot decode.
/// </summary>
internal static class StoredRings
{
    private const string Journal = "ring";

    private static readonly byte[] Events = PersistenceKeys.Events(Journal), Snapshots = PersistenceKeys.Snapshots(Journal);

    /// <summary>Returns the last decided ring in the journal, or null if it has none.</summary>
    public static Ring? NewestIn(LsmStore store) =>
        RecordsIn(store).LastOrDefault(entry => entry.Record.IsDecided).Record is { } last
            ? WireCodec.DecodeRing(last.Payload)
            : null;

    /// <summary>Returns the ring with which the node would start, or null. A restored node has only a first ring.</summary>
    public static Ring? CurrentIn(LsmStore store) =>
        NewestIn(store) ?? (store.Get(DataKeys.FirstRing) is { } first ? WireCodec.DecodeRing(first) : null);

    /// <summary>Returns the decided ring in an entry of a node's engine, or null for any other entry.</summary>
    public static Ring? In(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!key.StartsWith(Events) && !key.StartsWith(Snapshots)) return null;
        return StoredRingRecord.Read(value.ToArray()) is { IsDecided: true } record ? WireCodec.DecodeRing(record.Payload) : null;
    }

    /// <summary>Adds the writes that raise every ring which the node would read, including those in its votes.</summary>
    public static void RaiseAll(LsmStore store, WriteBatch batch)
    {
        foreach (var (key, record) in RecordsIn(store))
        {
            if (record.Raised() is { } raised) batch.Put(key, raised);
        }
        if (store.Get(DataKeys.FirstRing) is { } first && StoredRingRecord.RaisedRing(first) is { } raisedFirst)
            batch.Put(DataKeys.FirstRing, raisedFirst);
    }

    /// <summary>Adds the writes with which the node would record that it has learned a ring.</summary>
    public static void Append(LsmStore store, Ring ring, WriteBatch batch)
    {
        var number = JournalReads.HighestOf(store, Journal) + 1;
        batch.Put(PersistenceKeys.Event(Journal, number), StoredRingRecord.EncodeDecided(ring));
        Span<byte> highest = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(highest, number);
        batch.Put(PersistenceKeys.Highest(Journal), highest);
    }

    /// <summary>Lists the records that a recovery reads: the last snapshot, and the events after it.</summary>
    private static IEnumerable<(byte[] Key, StoredRingRecord Record)> RecordsIn(LsmStore store)
    {
        var (snapshotNumber, snapshot) = JournalReads.Snapshots(store, Journal).FirstOrDefault();
        if (snapshot is not null) yield return (PersistenceKeys.Snapshot(Journal, snapshotNumber), Decode(snapshot));
        foreach (var (number, bytes) in JournalReads.Events(store, Journal, snapshotNumber + 1, long.MaxValue))
            yield return (PersistenceKeys.Event(Journal, number), Decode(bytes));
    }

    private static StoredRingRecord Decode(byte[] bytes) =>
        StoredRingRecord.Read(bytes) ?? throw new WireFormatException("a record of the ring's journal has an unknown format");
}
