using KvStore.Http.Contracts.Nodes;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Capacity;

/// <summary>The disk space that some loads take on each node, compared with the node that has the least.</summary>
/// <param name="Node">That node's address.</param>
/// <param name="FreeBytes">Its free space.</param>
/// <param name="PlainBytes">A node's share of the data, with all copies.</param>
/// <param name="CompressedBytes">The least that this share is expected to take.</param>
internal sealed record DiskDemand(string Node, long FreeBytes, long PlainBytes, long CompressedBytes)
{
    public bool Fits => PlainBytes <= FreeBytes;

    public bool FitsCompressed => CompressedBytes <= FreeBytes;

    /// <summary>Returns null if the free space of no node is known.</summary>
    /// <param name="status">The reply to <c>GET /v1/status</c>.</param>
    /// <param name="loads">The data.</param>
    /// <param name="growthOf">Returns the bytes that a load adds to its bucket.</param>
    public static DiskDemand? Of(NodeStatus status, IEnumerable<BucketLoad> loads, Func<BucketLoad, long> growthOf)
    {
        var members = status.Members;
        var reporting = members.Where(member => member.FreeBytes is not null).ToList();
        if (reporting.Count == 0) return null;
        var plain = 0.0;
        var compressed = 0.0;
        foreach (var load in loads)
        {
            var copies = load.Bucket is { IsStrong: false } bucket ? bucket.Quorum.N : status.Quorum.N;
            var share = (double)growthOf(load) * Math.Min(copies, members.Count) / members.Count;
            plain += share;
            compressed += share * load.Volume.CompressedFraction;
        }
        var fullest = reporting.MinBy(member => member.FreeBytes)!;
        return new DiskDemand(fullest.Address, fullest.FreeBytes!.Value, (long)plain, (long)compressed);
    }
}
