using System.Text.Json;
using KvStore.Cli.Output;

namespace KvStore.Cli.Nodes;

/// <summary>What a bucket holds. A count is null if the cluster could not provide it.</summary>
internal sealed record BucketContents(long? Keys, long? Items, long? Events, long? Snapshots, long? Bytes)
{
    /// <summary>A node omits a slow count from its reply, but continues counting.</summary>
    private const int MaxRequests = 3;

    /// <summary>Returns the contents of each bucket and database that the account may read, by name.</summary>
    public static async Task<Dictionary<string, BucketContents>> OfAll(VerbContext context)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var list = await endpoint.Get("/v1/buckets", context.Cancelled);
            for (var sent = 1; sent < MaxRequests && list.Items("buckets").Any(bucket => Of(bucket).Keys is null); sent++)
                list = await endpoint.Get("/v1/buckets", context.Cancelled);
            var all = list.Items("buckets").ToDictionary(bucket => bucket.Text("name"), Of);
            foreach (var database in list.Items("databases"))
                all.TryAdd(database.Text("name"), database.Is("empty") ? new BucketContents(0, 0, 0, 0, 0) : Of(database));
            return all;
        }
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

    private static BucketContents Of(JsonElement bucket)
    {
        return new BucketContents(Count("keys"), Count("items"), Count("events"), Count("snapshots"), Count("bytes"));

        long? Count(string name) =>
            bucket.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number ? value.GetInt64() : null;
    }
}
