using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Node.Counting;
using KvStore.Node.RingOwner;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes that list, create, alter, empty and drop buckets. Each change is a new ring epoch and gets the same responses as a
/// ring change (<see cref="RingEndpoints"/>). A malformed request returns 400 and changes nothing.
/// </summary>
internal static class BucketEndpoints
{
    /// <summary>This many buckets are counted at once, so that their requests share the messages between the nodes.</summary>
    private const int CountedTogether = 16;

    /// <summary>The wait for further counts. It is short because the list is needed most when nodes are down.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Counts that arrive restart the timeout, until the list has taken this long.</summary>
    private static readonly TimeSpan MaxExtension = TimeSpan.FromSeconds(10);

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        var counting = new Lazy<KeyCounting>(() => new KeyCounting(node.Coordinator, () => node.Ring));
        routes.MapRead("/v1/buckets", async (string? counts, HttpRequest request) => counts switch
        {
            null or "true" => await List(node.Ring, RequestAccess.Of(request).Login.Rights, counting.Value),
            "false" => List(node.Ring, RequestAccess.Of(request).Login.Rights),
            _ => RingEndpoints.Malformed("counts is true or false. Nothing was changed."),
        }).Needs(RouteRule.Read);
        routes.MapPut("/v1/buckets/{name}", (string name, HttpRequest request) =>
            Change(node, request, BucketRequest.Put(name, QueryOf(request), node.Ring)))
            .Needs(RouteRule.Change(
                "bucket put", "name", "policy", "placement", "n", "r", "w", "pr", "pw", "dw", "sloppy", "ttl", "max_bytes",
                "when_full", "evict_by", "split_brain_protection").CheckingParameters());
        routes.MapPost("/v1/buckets/{name}/empty", (string name, HttpRequest request) =>
            Change(node, request, BucketRequest.Empty(name, QueryOf(request))))
            .Needs(RouteRule.Change("bucket empty", "name", "placement").CheckingParameters());
        routes.MapDelete("/v1/buckets/{name}", (string name, HttpRequest request) =>
            Change(node, request, BucketRequest.Of(name, bucket => new BucketChange.Drop(bucket))))
            .Needs(RouteRule.Change("bucket drop", "name"));
    }

    /// <summary>Lists the buckets that the rights can read, and counts those of which they can read every key.</summary>
    internal static async Task<IResult> List(Ring ring, Rights rights, KeyCounting counting)
    {
        if (!rights.Keys.IsAll) return List(ring, rights);
        var began = counting.Time.GetTimestamp();
        var counts = new Dictionary<BucketName, KeysCounted?>();
        var progressedAt = began;
        foreach (var names in ring.Buckets.Definitions.Select(bucket => bucket.Name).Where(MayCount).Chunk(CountedTogether))
        {
            var counted = await Task.WhenAll(names.Select(Count));
            foreach (var (name, count) in names.Zip(counted)) counts[name] = count;
            var hasProgressed = Array.TrueForAll(counted, static count => count is not null);
            if (hasProgressed && counting.Time.GetElapsedTime(began) < MaxExtension) progressedAt = counting.Time.GetTimestamp();
        }
        foreach (var (name, tally) in (await counting.WithDatabases(
            BucketName.Default, ring.Buckets.Implicit.Select(database => database.Name).Where(MayCount), Left())).InUse)
        {
            counts[name] = tally is not { } keys ? null
                : ring.Buckets.Find(name) is { IsStrong: false } ? new KeysCounted(keys, [])
                : await Count(name);
        }
        return List(ring, rights, counts);

        TimeSpan Left() => CountTimeout - counting.Time.GetElapsedTime(progressedAt);

        Task<KeysCounted?> Count(BucketName bucket) => counting.Contents(bucket, Left());

        bool MayCount(BucketName bucket) => rights.Allows(Access.ToWholeBucket(Role.Read, bucket).As("DBSIZE"));
    }

    internal static bool MayRead(this Rights rights, BucketName bucket) => rights.Allows(Access.InBucket(Role.Read, bucket));

    private static IResult List(Ring ring, Rights rights, Dictionary<BucketName, KeysCounted?>? counts = null) => Results.Json(new
    {
        schema = 1,
        epoch = ring.Epoch.ToString(),
        buckets = Shown(ring.Buckets, counts).Where(bucket => rights.MayRead(bucket.Name)).Select(bucket => new
        {
            name = bucket.Name.Value,
            policy = PolicyNames.Of(bucket.Policy),
            placement = PlacementNames.Of(bucket.Placement),
            created = bucket.CreatedAt.ToString(),
            n = bucket.Quorum.N,
            r = bucket.Quorum.R,
            w = bucket.Quorum.W,
            pr = bucket.Quorum.PR,
            pw = bucket.Quorum.PW,
            dw = bucket.Quorum.DW,
            sloppy = bucket.Quorum.Sloppy,
            ttl_seconds = bucket.DefaultTtl?.TotalSeconds,
            keys = counts?.GetValueOrDefault(bucket.Name)?.Sum.Keys,
            bytes = counts?.GetValueOrDefault(bucket.Name) is { } count ? count.Sum.Bytes + count.Rows.Bytes : default(long?),
            items = counts?.GetValueOrDefault(bucket.Name)?.Rows.IfComplete()?.Items,
            events = counts?.GetValueOrDefault(bucket.Name)?.Rows.IfComplete()?.Events,
            snapshots = counts?.GetValueOrDefault(bucket.Name)?.Rows.IfComplete()?.Snapshots,
            max_bytes = bucket.MaxBytes > 0 ? bucket.MaxBytes : default(long?),
            when_full = bucket.HasSizeSettings ? WhenFullNames.Of(bucket.WhenFull) : null,
            split_brain_protection = bucket.IsStrong || bucket.SplitBrainProtection,
            evict_by = bucket.WhenFull == WhenFull.Refuse ? null : EvictionOrderNames.Of(bucket.EvictBy),
        }),
        databases = ring.Buckets.Implicit.Where(database => rights.MayRead(database.Name)).Select(
            database => new { name = database.Name.Value, empty = counts?.ContainsKey(database.Name) == false }),
        dropped = ring.Buckets.Dropped.Where(bucket => rights.MayRead(bucket.Name)).Select(bucket => new
        {
            name = bucket.Name.Value,
            created = bucket.CreatedAt.ToString(),
            dropped = bucket.DroppedAt.ToString(),
        }),
    });

    private static IEnumerable<BucketDefinition> Shown(BucketCatalogue buckets, Dictionary<BucketName, KeysCounted?>? counts) =>
        buckets.Definitions.Concat(buckets.Implicit.Where(database => counts?.GetValueOrDefault(database.Name)?.Sum.Keys > 0));

    private static Dictionary<string, string> QueryOf(HttpRequest request) =>
        request.Query.ToDictionary(pair => pair.Key, pair => pair.Value.ToString());

    private static async Task<IResult> Change(KvNode node, HttpRequest request, Outcome<BucketChange> asked)
    {
        // Clients normalize /v1/buckets/NAME/keys/.. to this path, so deleting the key ".." would drop the bucket.
        if (request.Path.Value is [.., '/'])
        {
            return RingEndpoints.Malformed(
                "The path of a bucket ends with its name, not with a slash. Nothing was changed. "
                + "To name a key, use /v1/buckets/NAME/keys?key=TEXT.");
        }
        return asked.TryGet(out var change, out var problem)
            ? await RingEndpoints.Do(node, new RingCommands.ChangeBucket(change))
            : RingEndpoints.Malformed(problem.Text);
    }
}
