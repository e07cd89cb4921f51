using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Listing;

/// <summary>Reads one bounded page of a partition's key names, to build its <c>NameIndex</c>. Runs on a scanner.</summary>
internal static class NamePage
{
    private const int MaxNames = 1024, MaxBytes = 1 << 20;

    public static (NamesRead Page, long BytesRead) Read(LsmStore store, ReadNames request)
    {
        var (names, bytes) = (new List<BucketKey>(), 0L);
        try
        {
            using var states = store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(request.Partition), LowerBound = request.From, FillCache = false });
            for (states.SeekToFirst(); states.Valid && names.Count < MaxNames && bytes < MaxBytes; states.Next())
            {
                bytes += states.Key.Length + states.Value.Length;
                if (DataKeys.TryReadState(states.Key, out _, out var name)) names.Add(name);
            }
            return (new NamesRead(request.WriterId, names, states.Valid ? states.Key.ToArray() : null), bytes);
        }
        catch (StorageException)
        {
            // The index stays incomplete, and listings report the damage.
            return (new NamesRead(request.WriterId, Names: null, Next: null), bytes);
        }
    }

    /// <summary>
    /// Returns whether a partition has a complete index, or null if it has an interrupted or unreadable one. Runs on a reader.
    /// </summary>
    public static bool? HasIndex(LsmStore store, PartitionId partition)
    {
        try
        {
            if (store.Get(DataKeys.NameIndexMark(partition)) is not null) return true;
            using var entries = store.NewIterator(new IterateOptions { Prefix = DataKeys.Names(partition) });
            entries.SeekToFirst();
            return entries.Valid ? null : false;
        }
        catch (StorageException)
        {
            return null;
        }
    }
}

/// <summary>To the storage actor: reads the names from a position on. The first page sees all earlier writes.</summary>
internal sealed record ReadNames(IActorRef ReplyTo, long WriterId, PartitionId Partition, byte[]? From) : ILocalMessage;

/// <param name="Names">Null if the partition is damaged.</param>
/// <param name="Next">The start of the next page; null after the last.</param>
internal sealed record NamesRead(long WriterId, IReadOnlyList<BucketKey>? Names, byte[]? Next) : ILocalMessage;
