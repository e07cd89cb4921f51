using System.Text.Json;
using KvStore.Cli.Output;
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

    /// <summary>Returns null if no node reports its free space, as before release 0.5.0.</summary>
    /// <param name="status">The reply to <c>GET /v1/status</c>.</param>
    /// <param name="loads">The data.</param>
    /// <param name="growthOf">Returns the bytes that a load adds to its bucket.</param>
    public static DiskDemand? Of(JsonElement status, IEnumerable<BucketLoad> loads, Func<BucketLoad, long> growthOf)
    {
        var members = status.Items("members").ToList();
        var reporting = members.FindAll(member => FreeBytesOf(member) is not null);
        if (reporting.Count == 0) return null;
        var plain = 0.0;
        var compressed = 0.0;
        foreach (var load in loads)
        {
            var copies = load.Bucket is { IsStrong: false } bucket ? bucket.Quorum.N : status.GetProperty("quorum").Number("n");
            var share = (double)growthOf(load) * Math.Min(copies, members.Count) / members.Count;
            plain += share;
            compressed += share * load.Volume.CompressedFraction;
        }
        var fullest = reporting.MinBy(FreeBytesOf);
        return new DiskDemand(fullest.Text("address"), FreeBytesOf(fullest)!.Value, (long)plain, (long)compressed);
    }

    private static long? FreeBytesOf(JsonElement member) =>
        member.TryGetProperty("free_bytes", out var free) && free.ValueKind == JsonValueKind.Number ? free.GetInt64() : null;
}
