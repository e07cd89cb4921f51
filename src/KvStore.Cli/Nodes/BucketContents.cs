using KvStore.Cli.Output;
using KvStore.Core.Identity;
using KvStore.Http.Contracts.Buckets;

namespace KvStore.Cli.Nodes;

/// <summary>What a bucket holds. A count is null if the cluster could not provide it.</summary>
internal sealed record BucketContents(long? Keys, long? Items, long? Events, long? Snapshots, long? Bytes)
{
    /// <summary>A node omits a slow count from its reply, but continues counting.</summary>
    private const int MaxRequests = 3;

    private static readonly BucketContents Empty = new(0, 0, 0, 0, 0), Uncounted = new(null, null, null, null, null);

    /// <summary>Returns the contents of each bucket and database that the account may read, by name.</summary>
    public static async Task<Dictionary<string, BucketContents>> OfAll(VerbContext context)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var list = await endpoint.Get<BucketsResponse>("/v1/buckets", context.Cancelled);
            for (var sent = 1; sent < MaxRequests && list.Buckets.Any(bucket => bucket.Keys is null); sent++)
                list = await endpoint.Get<BucketsResponse>("/v1/buckets", context.Cancelled);
            var all = list.Buckets.ToDictionary(bucket => bucket.Name, Of);
            foreach (var database in list.Databases)
                all.TryAdd(database.Name, database.Empty ? Empty : Uncounted);
            return all;
        }
    }

    public static async Task<HashSet<BucketName>> EmptyDatabases(VerbContext context)
    {
        using var endpoint = (await context.Cluster.AnyNode(context.Cancelled)).Endpoint;
        var databases = (await endpoint.Get<BucketsResponse>("/v1/buckets", context.Cancelled)).Databases;
        return [.. databases.Where(database => database.Empty).Select(database => BucketName.Create(database.Name))];
    }

    /// <summary>Never presents a missing count as an absence of data.</summary>
    public string Describe()
    {
        if (Keys is not { } keys) return "data that could not be counted";
        List<string> parts = [ProgressLine.Count(keys, "key")];
        if (Items > 0) parts.Add(ProgressLine.Count(Items.Value, "item"));
        if (Events > 0) parts.Add(ProgressLine.Count(Events.Value, "event"));
        if (Snapshots > 0) parts.Add(ProgressLine.Count(Snapshots.Value, "snapshot"));
        return string.Join(", ", parts)
            + (Events is null ? ", and any items and events, which were not counted" : $" ({ByteSize.Text(Bytes ?? 0)})");
    }

    private static BucketContents Of(BucketsResponse.Bucket bucket) =>
        new(bucket.Keys, bucket.Items, bucket.Events, bucket.Snapshots, bucket.Bytes);
}
