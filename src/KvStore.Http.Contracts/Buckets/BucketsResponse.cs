using System.Text.Json.Serialization;

namespace KvStore.Http.Contracts.Buckets;

/// <summary>The response to <c>GET /v1/buckets</c>.</summary>
internal sealed record BucketsResponse(
    string Epoch, IReadOnlyList<BucketsResponse.Bucket> Buckets, IReadOnlyList<BucketsResponse.Database> Databases,
    IReadOnlyList<BucketsResponse.DroppedBucket> Dropped) : ApiResponse
{
    /// <summary>A count is null if it was not requested, or has not arrived in time.</summary>
    public sealed record Bucket(
        string Name, string Policy, string Placement, string Created, int N, int R, int W, int Pr, int Pw, int Dw, bool Sloppy,
        double? TtlSeconds, long? Keys, long? Bytes, long? Items, long? Events, long? Snapshots, long? MaxBytes, string? WhenFull,
        bool SplitBrainProtection, string? EvictBy,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] double? ChangesSeconds = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? ChangesBytes = null);

    /// <summary>A Redis database that has no settings of its own.</summary>
    /// <param name="Empty">Whether it is known to have no keys.</param>
    public sealed record Database(string Name, bool Empty);

    public sealed record DroppedBucket(string Name, string Created, string Dropped);
}
