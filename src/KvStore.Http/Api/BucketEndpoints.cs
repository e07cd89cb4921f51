using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Buckets;
using KvStore.Http.Contracts.Outcomes;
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
        }).Needs(RouteRule.Read).Returns<BucketsResponse>();
        routes.MapPut("/v1/buckets/{name}", (string name, HttpRequest request) =>
            Change(node, request, BucketRequest.Put(name, QueryOf(request), node.Ring)))
            .Needs(RouteRule.Change("bucket put", ["name", .. BucketRequest.Names]).CheckingParameters())
            .Returns<ChangeResponse>();
        routes.MapPost("/v1/buckets/{name}/empty", (string name, HttpRequest request) =>
            Change(node, request, BucketRequest.Empty(name, QueryOf(request))))
            .Needs(RouteRule.Change("bucket empty", "name", "placement").CheckingParameters()).Returns<ChangeResponse>();
        routes.MapDelete("/v1/buckets/{name}", (string name, HttpRequest request) =>
            Change(node, request, BucketRequest.Of(name, bucket => new BucketChange.Drop(bucket))))
            .Needs(RouteRule.Change("bucket drop", "name")).Returns<ChangeResponse>();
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

    private static IResult List(Ring ring, Rights rights, Dictionary<BucketName, KeysCounted?>? counts = null)
    {
        var buckets = Shown(ring.Buckets, counts).Where(bucket => rights.MayRead(bucket.Name))
            .Select(bucket => Describe(bucket, counts?.GetValueOrDefault(bucket.Name)));
        var databases = ring.Buckets.Implicit.Where(database => rights.MayRead(database.Name))
            .Select(database => new BucketsResponse.Database(database.Name.Value, counts?.ContainsKey(database.Name) == false));
        var dropped = ring.Buckets.Dropped.Where(bucket => rights.MayRead(bucket.Name)).Select(bucket =>
            new BucketsResponse.DroppedBucket(bucket.Name.Value, bucket.CreatedAt.ToString(), bucket.DroppedAt.ToString()));
        return ApiResults.Of(new BucketsResponse(ring.Epoch.ToString(), [.. buckets], [.. databases], [.. dropped]));
    }

    private static BucketsResponse.Bucket Describe(BucketDefinition bucket, KeysCounted? count) => new(
        Name: bucket.Name.Value,
        Policy: PolicyNames.Of(bucket.Policy),
        Placement: PlacementNames.Of(bucket.Placement),
        Created: bucket.CreatedAt.ToString(),
        N: bucket.Quorum.N,
        R: bucket.Quorum.R,
        W: bucket.Quorum.W,
        Pr: bucket.Quorum.PR,
        Pw: bucket.Quorum.PW,
        Dw: bucket.Quorum.DW,
        Sloppy: bucket.Quorum.Sloppy,
        TtlSeconds: bucket.DefaultTtl?.TotalSeconds,
        Keys: count?.Sum.Keys,
        Bytes: count?.Sum.Bytes + count?.Rows.Bytes,
        Items: count?.Rows.IfComplete()?.Items,
        Events: count?.Rows.IfComplete()?.Events,
        Snapshots: count?.Rows.IfComplete()?.Snapshots,
        MaxBytes: bucket.MaxBytes > 0 ? bucket.MaxBytes : null,
        WhenFull: bucket.HasSizeSettings ? WhenFullNames.Of(bucket.WhenFull) : null,
        SplitBrainProtection: bucket.IsStrong || bucket.SplitBrainProtection,
        EvictBy: bucket.WhenFull == WhenFull.Refuse ? null : EvictionOrderNames.Of(bucket.EvictBy),
        ChangesSeconds: bucket.Feed?.Retention.TotalSeconds,
        ChangesBytes: bucket.Feed?.MaxBytes);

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
