using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Reads one bounded page of a partition's due index, or of the entries that the index lacks. Runs on a scanner.
/// </summary>
internal static class DueListing
{
    /// <summary>A replica reads the records of a page in one step, while client requests wait.</summary>
    private const int MaxDue = 512;

    private const int MaxScanned = 4096;
    private const int MaxScannedBytes = 4 << 20;

    public static (StorageProtocol.DueListed Page, long BytesRead) Read(LsmStore store, StorageProtocol.ListDue request)
    {
        var entries = new List<DueKey>();
        var unreadable = new List<BucketKey>();
        var next = default(byte[]);
        var hasHoles = false;
        var bytes = 0L;
        try
        {
            next = request.DueBy is { } dueBy
                ? ReadIndex(store, request, dueBy, entries)
                : ReadStates(store, request, entries, unreadable, ref bytes);
        }
        catch (StorageException)
        {
            // A damaged index loses no data: the other primaries propose the same keys from theirs.
            hasHoles = request.DueBy is null;
        }
        return (new StorageProtocol.DueListed(request.WriterId, request.Tag, entries, next, unreadable, hasHoles), bytes);
    }

    private static byte[]? ReadIndex(LsmStore store, StorageProtocol.ListDue request, long dueBy, List<DueKey> entries)
    {
        // Every pass begins at the same blocks. If they are cached, an idle node does not read its disk.
        var range = RangeOf(DataKeys.DueIndex(request.Partition), request.From) with { FillCache = request.From is null };
        using var index = store.NewIterator(range);
        index.SeekToFirst();
        while (index.Valid && entries.Count < MaxDue)
        {
            if (!DataKeys.TryReadDue(index.Key, out var entry)) index.Next();
            else if (!entry.IsDueAt(dueBy)) index.Seek(DataKeys.DueOf(request.Partition, entry.Key.Bucket).End);
            else
            {
                entries.Add(entry);
                index.Next();
            }
        }
        return index.Valid ? index.Key.ToArray() : null;
    }

    private static byte[]? ReadStates(
        LsmStore store, StorageProtocol.ListDue request, List<DueKey> missing, List<BucketKey> unreadable, ref long bytes)
    {
        using var states = store.NewIterator(RangeOf(DataKeys.States(request.Partition), request.From));
        states.SeekToFirst();
        for (var read = 0; states.Valid && read < MaxScanned && bytes < MaxScannedBytes; states.Next())
        {
            read++;
            bytes += states.Value.Length;
            if (!DataKeys.TryReadState(states.Key, out _, out var name)) continue;
            if (!SiblingSetCodec.TryRead(states.Value.ToArray(), out var state)) unreadable.Add(name);
            else if (DueKey.Of(name, state) is { } entry && !Contains(store, DataKeys.Due(request.Partition, entry)))
                missing.Add(entry);
        }
        return states.Valid ? states.Key.ToArray() : null;
    }

    /// <summary>Whether an entry exists and is readable.</summary>
    public static bool Contains(LsmStore store, byte[] key, StoreSnapshot? snapshot = null)
    {
        try
        {
            return store.Get(key, snapshot) is not null;
        }
        catch (StorageException)
        {
            // The entry is written again. It must not count as a lost state.
            return false;
        }
    }

    private static IterateOptions RangeOf(byte[] prefix, byte[]? from) =>
        new() { Prefix = prefix, LowerBound = from, FillCache = false };
}
