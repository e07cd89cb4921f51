using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Iterators;

namespace KvStore.Node.Disk;

/// <summary>
/// Scans one partition for the keys that match a filter, and returns them with the hashes of their states. Runs on a scanner.
/// </summary>
internal static class PartitionListing
{
    public static (StorageProtocol.Listed Page, long BytesRead) Read(LsmStore store, StorageProtocol.ListStates request)
    {
        var (entries, unreadable, hasHoles, bytes) = (new List<KeyHash>(), new List<BucketKey>(), false, 0L);
        try
        {
            using var iterator = store.NewIterator(
                new IterateOptions { Prefix = DataKeys.States(request.Partition), FillCache = false });
            if (request.Filter.Range.After is { } after) iterator.Seek(DataKeys.State(request.Partition, after));
            else iterator.SeekToFirst();
            while (iterator.Valid && entries.Count < request.Filter.Max && Add(iterator, request.Filter, entries, unreadable))
            {
                bytes += iterator.Value.Length;
                iterator.Next();
            }
        }
        catch (StorageException)
        {
            // Keys after the damage are not listed, and the replica is notified of the hole.
            hasHoles = true;
        }
        return (new StorageProtocol.Listed(request.WriterId, request.Tag, entries, unreadable, hasHoles), bytes);
    }

    /// <summary>Returns false once the key is beyond the requested range.</summary>
    private static bool Add(StoreIterator at, ListingFilter filter, List<KeyHash> entries, List<BucketKey> unreadable)
    {
        if (!DataKeys.TryReadState(at.Key, out _, out var name)) return true;
        if (!filter.Range.Contains(name)) return !filter.Range.IsBeyond(name);
        if (filter.Leaves is { } leaves && !leaves.Contains(HashTree.IndexOf(Token.Of(name), filter.Level))) return true;
        if (!SiblingSetCodec.TryRead(at.Value.ToArray(), out var set)) unreadable.Add(name);
        else if (filter.If?.Invoke(set) != false) entries.Add(new KeyHash(name, set.Hash));
        return true;
    }
}
