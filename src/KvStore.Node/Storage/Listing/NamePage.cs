using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Listing;

/// <summary>Reads one bounded page of a partition's key names, to build its <c>KeyIndexes</c>. Runs on a scanner.</summary>
internal static class NamePage
{
    private const int MaxNames = 1024, MaxBytes = 1 << 20;

    public static (NamesRead Page, long BytesRead) Read(LsmStore store, ReadNames request)
    {
        var names = new List<(BucketKey, NameEntry)>();
        var bytes = 0L;
        try
        {
            using var states = store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(request.Partition), LowerBound = request.From, FillCache = false });
            for (states.SeekToFirst(); states.Valid && names.Count < MaxNames && bytes < MaxBytes; states.Next())
            {
                bytes += states.Key.Length + states.Value.Length;
                if (DataKeys.TryReadState(states.Key, out _, out var name)) names.Add((name, EntryOf(states.Value)));
            }
            return (new NamesRead(request.WriterId, names, states.Valid ? states.Key.ToArray() : null), bytes);
        }
        catch (StorageException)
        {
            // The index stays incomplete, and listings report the damage.
            return (new NamesRead(request.WriterId, Names: null, Next: null), bytes);
        }
    }

    /// <summary>Runs on a reader.</summary>
    public static IndexState StateOfIndexes(LsmStore store, PartitionId partition)
    {
        try
        {
            if (store.Get(DataKeys.NameIndexMark(partition)) is { } mark)
                return NameEntry.IndexMark.Span.SequenceEqual(mark) ? IndexState.Complete : IndexState.NamesOnly;
            var hasEntries = HasAny(store, DataKeys.Names(partition)) || HasAny(store, LeafIndex.Of(partition).Begin);
            return hasEntries ? IndexState.Partial : IndexState.None;
        }
        catch (StorageException)
        {
            return IndexState.Partial;
        }
    }

    private static bool HasAny(LsmStore store, byte[] prefix)
    {
        using var entries = store.NewIterator(new IterateOptions { Prefix = prefix });
        entries.SeekToFirst();
        return entries.Valid;
    }

    private static NameEntry EntryOf(ReadOnlySpan<byte> record) =>
        SiblingSetCodec.TryRead(record.ToArray(), out var state) ? NameEntry.Of(state) : default;
}

/// <summary>To the storage actor: reads the names from a position on. The first page sees all earlier writes.</summary>
internal sealed record ReadNames(IActorRef ReplyTo, long WriterId, PartitionId Partition, byte[]? From) : ILocalMessage;

/// <param name="Names">Null if the partition is damaged.</param>
/// <param name="Next">The start of the next page; null after the last.</param>
internal sealed record NamesRead(long WriterId, IReadOnlyList<(BucketKey Name, NameEntry Entry)>? Names, byte[]? Next)
    : ILocalMessage;
