using KvStore.Core.AntiEntropy;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage;

namespace KvStore.Data;

/// <summary>
/// The index of a large partition's keys by their leaf in the hash tree, with which an exchange finds the keys of a leaf without
/// reading the others. Entries sort by bucket, so that a flush deletes one range, and then by leaf. Their values are empty.
/// </summary>
internal static class LeafIndex
{
    /// <summary>The range of a partition's entries.</summary>
    public static (byte[] Begin, byte[] End) Of(PartitionId partition) =>
        (DataKeys.InPartition(partition, DataKeys.LeafArea), DataKeys.InPartition(partition, DataKeys.LeafArea + 1));

    /// <summary>The range of one bucket's entries.</summary>
    public static (byte[] Begin, byte[] End) Of(PartitionId partition, BucketName bucket) => (
        DataKeys.BucketStart(partition, DataKeys.LeafArea, bucket, 0),
        DataKeys.BucketStart(partition, DataKeys.LeafArea, bucket, 1));

    /// <summary>The ranges of the entries outside the given buckets, which must be sorted.</summary>
    public static IEnumerable<(byte[] Begin, byte[] End)> OfOthers(PartitionId partition, IReadOnlyList<BucketName> buckets) =>
        DataKeys.OfOthers(partition, DataKeys.LeafArea, buckets);

    public static byte[] Entry(PartitionId partition, BucketKey name) => DataKeys.Entry(
        partition, DataKeys.LeafArea, name.Bucket, (ulong)HashTree.IndexOf(Token.Of(name), HashTree.MaxDepth), name.Key.Span);

    /// <summary>Parses an <see cref="Entry"/>, copying the name. Returns false for any other key.</summary>
    public static bool TryRead(ReadOnlySpan<byte> entry, out BucketKey name) =>
        DataKeys.TryReadEntry(DataKeys.LeafArea, entry, out name, out _);

    /// <summary>Returns the names below some nodes of the hash tree, with one seek for each node and bucket.</summary>
    /// <param name="store">The node's engine.</param>
    /// <param name="snapshot">The snapshot to read.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="level">The level of the nodes.</param>
    /// <param name="nodes">Their positions in that level.</param>
    /// <exception cref="StorageException">The index is damaged.</exception>
    public static IEnumerable<BucketKey> NamesBelow(
        LsmStore store, StoreSnapshot? snapshot, PartitionId partition, int level, IReadOnlyCollection<int> nodes)
    {
        var shift = HashTree.BitsPerLevel * (HashTree.MaxDepth - level);
        var options = new IterateOptions { Prefix = Of(partition).Begin, Snapshot = snapshot, FillCache = false };
        using var entries = store.NewIterator(options);
        entries.SeekToFirst();
        while (entries.Valid && TryRead(entries.Key, out var first))
        {
            foreach (var node in nodes)
            {
                var end = StartOf(partition, first.Bucket, (node + 1) << shift);
                entries.Seek(StartOf(partition, first.Bucket, node << shift));
                for (; entries.Valid && entries.Key.SequenceCompareTo(end) < 0; entries.Next())
                {
                    if (TryRead(entries.Key, out var name)) yield return name;
                }
            }
            entries.Seek(Of(partition, first.Bucket).End);
        }
    }

    private static byte[] StartOf(PartitionId partition, BucketName bucket, int leaf) =>
        DataKeys.Entry(partition, DataKeys.LeafArea, bucket, (ulong)leaf, []);
}
