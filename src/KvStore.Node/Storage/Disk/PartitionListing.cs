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
/// <para>Invariants: (1) a listing that stops at a limit names the last key that it has examined; (2) that key is in the range,
/// so a caller that continues after it makes progress.</para>
/// </summary>
internal sealed class PartitionListing(ListingFilter filter)
{
    private readonly List<KeyHash> _entries = [];
    private readonly List<int> _sizes = [];
    private readonly List<BucketKey> _unreadable = [];
    private long _readBytes;
    private long _keyBytes;

    private bool IsAtLimit =>
        _entries.Count >= filter.Max || _readBytes >= filter.MaxReadBytes || _keyBytes >= filter.MaxKeyBytes;

    public static (StorageProtocol.Listed Page, long BytesRead) Read(LsmStore store, StorageProtocol.ListStates request)
    {
        var listing = new PartitionListing(request.Filter);
        BucketKey? through = null;
        var hasHoles = false;
        try
        {
            through = listing.Scan(store, request.Partition);
        }
        catch (StorageException)
        {
            // Keys after the damage are not listed, and the replica is notified of the hole.
            hasHoles = true;
        }
        var page = new StorageProtocol.Listed(request.WriterId, request.Tag, listing._entries, listing._unreadable, hasHoles)
        {
            Through = through,
            Sizes = listing._sizes,
        };
        return (page, listing._readBytes);
    }

    /// <summary>Returns the key at which a limit was reached, or null at the end of the range.</summary>
    private BucketKey? Scan(LsmStore store, PartitionId partition)
    {
        using var at = store.NewIterator(new IterateOptions { Prefix = DataKeys.States(partition), FillCache = false });
        if (filter.Range.After is { } after) at.Seek(DataKeys.State(partition, after));
        else at.SeekToFirst();
        for (; at.Valid; at.Next())
        {
            if (!DataKeys.TryReadState(at.Key, out _, out var name)) continue;
            if (filter.Range.IsBeyond(name)) return null;
            if (!filter.Range.Contains(name)) continue;
            _readBytes += at.Key.Length + at.Value.Length;
            Examine(name, at.Value);
            if (IsAtLimit) return name;
        }
        return null;
    }

    private void Examine(BucketKey name, ReadOnlySpan<byte> record)
    {
        if (filter.Leaves is { } leaves && !leaves.Contains(HashTree.IndexOf(Token.Of(name), filter.Level))) return;
        if (!SiblingSetCodec.TryRead(record.ToArray(), out var set))
        {
            _unreadable.Add(name);
            return;
        }
        if (filter.If?.Invoke(set) == false) return;
        _entries.Add(new KeyHash(name, set.Hash));
        _sizes.Add(name.Key.Length + record.Length);
        _keyBytes += name.Key.Length;
    }
}
