using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Lists the keys of a few leaves for an exchange by the <see cref="LeafIndex"/>, with the result of a
/// <see cref="PartitionListing"/>.
/// <para>Invariant: the index is only a hint. If the keys that it names do not add up to the leaves, the states are scanned
/// instead. A missing key would not be repaired, although the exchange raises the watermarks over it.</para>
/// </summary>
/// <param name="request">The listing, whose filter has leaves.</param>
/// <param name="sumOfLeaves">The sum of those leaves in the replica's tree, which has the same writes as the snapshot.</param>
internal sealed class LeafLookup(StorageProtocol.ListStates request, ulong sumOfLeaves)
    : DiskJob(request.ReplyTo, request.Partition)
{
    /// <summary>Far above the average step. A peer with fewer keys, or with smaller ones, can request this much.</summary>
    private const int MaxKeys = 8192, MaxBytes = 256 << 20;

    private long _readBytes;

    public override bool NeedsSnapshot => true;

    public override bool IsBackground => true;

    private ListingFilter Filter => request.Filter;

    public (StorageProtocol.Listed Page, long BytesRead) Read(LsmStore store)
    {
        if (TryLookUp(store) is { } entries) return (PageOf(entries), _readBytes);
        var (page, scannedBytes) = PartitionListing.Read(store, request);
        return (page, _readBytes + scannedBytes);
    }

    protected override (object Result, long BackgroundBytes) Run(LsmStore store) => Read(store);

    /// <summary>Returns all keys of the leaves in order, or null. A scan reports any damage.</summary>
    private List<Found>? TryLookUp(LsmStore store)
    {
        try
        {
            var names = LeafIndex.NamesBelow(store, Snapshot, Partition, Filter.Level, Filter.Leaves!).Take(MaxKeys + 1).ToList();
            if (names.Count > MaxKeys) return null;
            names.Sort();
            var entries = ReadHashes(store, names);
            var sum = entries?.Aggregate(0UL, static (total, found) => total + HashTree.MarkOf(found.Entry));
            return sum == sumOfLeaves ? entries : null;
        }
        catch (StorageException)
        {
            return null;
        }
    }

    private List<Found>? ReadHashes(LsmStore store, List<BucketKey> names)
    {
        var entries = new List<Found>(names.Count);
        foreach (var name in names)
        {
            if (store.Get(DataKeys.State(Partition, name), Snapshot) is not { } record) continue;
            _readBytes += record.Length;
            if (_readBytes > MaxBytes || !SiblingSetCodec.TryRead(record, out var state)) return null;
            entries.Add(new Found(new KeyHash(name, state.Hash), name.Key.Length + record.Length));
        }
        return entries;
    }

    private StorageProtocol.Listed PageOf(List<Found> entries)
    {
        var page = new List<KeyHash>();
        var sizes = new List<int>();
        var keyBytes = 0L;
        BucketKey? through = null;
        foreach (var (entry, size) in entries.Where(found => Filter.Range.Contains(found.Entry.Key)))
        {
            page.Add(entry);
            sizes.Add(size);
            keyBytes += entry.Key.Key.Length;
            if (page.Count < Filter.Max && keyBytes < Filter.MaxKeyBytes) continue;
            through = entry.Key;
            break;
        }
        return new StorageProtocol.Listed(request.WriterId, request.Tag, page, Unreadable: [], HasHoles: false)
        {
            Through = through,
            Sizes = sizes,
        };
    }

    private readonly record struct Found(KeyHash Entry, int Size);
}
