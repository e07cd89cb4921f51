using System.Buffers.Binary;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// Reads the records of the node's journal. A scan also fails on damaged blocks of neighboring keys, which must not keep a node
/// from starting. Single reads are used then, which fail only if a damaged block may hold the record.
/// </summary>
internal static class JournalReads
{
    public static long HighestOf(LsmStore store, string persistenceId) =>
        store.Get(PersistenceKeys.Highest(persistenceId)) is { } bytes ? BinaryPrimitives.ReadInt64BigEndian(bytes) : 0;

    /// <summary>Lists the snapshots that follow an event, newest first, with single reads.</summary>
    public static IEnumerable<(long SequenceNr, byte[] Record)> Snapshots(LsmStore store, string persistenceId)
    {
        for (var number = HighestOf(store, persistenceId); number > 0; number--)
        {
            if (store.Get(PersistenceKeys.Snapshot(persistenceId, number)) is { } record) yield return (number, record);
        }
    }

    /// <summary>Lists the events with numbers in an inclusive range, with single reads.</summary>
    public static IEnumerable<(long SequenceNr, byte[] Record)> Events(LsmStore store, string persistenceId, long from, long to)
    {
        for (to = Math.Min(to, HighestOf(store, persistenceId)); from <= to; from++)
        {
            if (store.Get(PersistenceKeys.Event(persistenceId, from)) is { } record) yield return (from, record);
        }
    }

    /// <exception cref="CorruptionException">A record that a recovery needs is unreadable.</exception>
    public static void CheckReadable(LsmStore store, string persistenceId) =>
        _ = Events(store, persistenceId, Snapshots(store, persistenceId).FirstOrDefault().SequenceNr + 1, long.MaxValue).Count();
}
