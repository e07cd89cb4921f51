using System.Globalization;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Ports.Keys;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// Maps <c>maxmemory</c> and <c>maxmemory-policy</c> onto the size limit of the selected bucket. Changing them needs a setting:
/// otherwise a program that sets them at startup, as for a cache, would make the bucket evict keys.
/// </summary>
internal static class MaxMemory
{
    private const string Size = "maxmemory", Policy = "maxmemory-policy";

    private static readonly string[] Policies =
    [
        "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl", "volatile-lrm", "allkeys-lru", "allkeys-lfu",
        "allkeys-random", "allkeys-lrm", "noeviction",
    ];

    public static ConfigParameter[] Parameters(RespListener listener) =>
    [
        new(Size, request => (BucketOf(listener, request)?.MaxBytes ?? 0).ToString(CultureInfo.InvariantCulture))
        {
            Check = text => BytesOf(text) is null ? "argument must be a memory value" : null,
            Set = (request, _) => Set(listener, request),
        },
        new(Policy, request => PolicyOf(BucketOf(listener, request)))
        {
            Check = text =>
                ActionOf(text) is null ? $"argument(s) must be one of the following: {string.Join(", ", Policies)}" : null,
            Set = (request, _) => Set(listener, request),
        },
    ];

    public static bool Has(ConfigParameter parameter) => parameter.Name is Size or Policy;

    public static BucketDefinition? BucketOf(RespListener listener, RespRequest request) =>
        listener.Spaces.Ring.Buckets.Find(request.Bucket);

    public static string PolicyOf(BucketDefinition? bucket) => bucket?.WhenFull switch
    {
        WhenFull.Evict => $"allkeys-{EvictionOrderNames.Of(bucket.EvictBy)}",
        WhenFull.EvictExpiring => $"volatile-{EvictionOrderNames.Of(bucket.EvictBy)}",
        _ => "noeviction",
    };

    /// <summary>Sets both in one change, because the new size with the old policy could evict keys.</summary>
    private static async ValueTask<RespReply.Error?> Set(RespListener listener, RespRequest request)
    {
        if (!listener.Spaces.Bucket(request.Bucket).TryGet(out var bucket, out var problem)) return ErrorOf(problem);
        var change = new BucketChange.Alter(bucket.Name, bucket.Quorum, bucket.DefaultTtl);
        for (var i = 1; i < request.Arguments.Count; i += 2)
        {
            var name = RespArguments.Text(request.Arguments[i]);
            var value = RespArguments.Text(request.Arguments[i + 1]);
            if (name.Equals(Size, StringComparison.OrdinalIgnoreCase)) change = change with { MaxBytes = BytesOf(value) };
            if (!name.Equals(Policy, StringComparison.OrdinalIgnoreCase)) continue;
            change = change with { WhenFull = ActionOf(value), EvictBy = OrderOf(value) };
        }
        var isUnchanged = (change.MaxBytes ?? bucket.MaxBytes) == bucket.MaxBytes
            && (change.WhenFull ?? bucket.WhenFull) == bucket.WhenFull && (change.EvictBy ?? bucket.EvictBy) == bucket.EvictBy;
        if (isUnchanged) return null;
        return ErrorOf(WhyNot(listener, request) ?? await listener.Spaces.Changes.Make(change, request.Cancelled));
    }

    private static Problem? WhyNot(RespListener listener, RespRequest request) =>
        !request.Session.Rights.Allows(Access.ToWholeBucket(Role.Write, request.Bucket))
            ? Problem.Denied($"the size limit needs the right to write all keys of '{request.Bucket}'; nothing was changed")
        : !listener.MaySetMaxMemory
            ? Problem.Wrong(
                $"CONFIG SET failed - a size limit can delete or refuse the keys of bucket '{request.Bucket}'; nothing was "
                + "changed. Use kv bucket change, or set kv-store.listeners.resp.config-set-maxmemory = on")
        : request.Session.HasSelected == false || request.Session.LacksBucket
            ? Problem.Wrong("this connection has failed to select a database or bucket; nothing was changed, select another")
        : null;

    private static RespReply.Error? ErrorOf(Problem? problem) => problem is null ? null : new(problem.Code, problem.Text);

    private static WhenFull? ActionOf(string text) => !Policies.Contains(text, StringComparer.OrdinalIgnoreCase) ? null
        : text.StartsWith("allkeys", StringComparison.OrdinalIgnoreCase) ? WhenFull.Evict
        : text.StartsWith("volatile", StringComparison.OrdinalIgnoreCase) ? WhenFull.EvictExpiring
        : WhenFull.Refuse;

    private static EvictionOrder OrderOf(string policy) =>
        EvictionOrderNames.Find(policy.Split('-')[^1].ToLowerInvariant()) ?? EvictionOrder.Lru;

    /// <summary>As in Redis, 1k is 1000 bytes, and 1kb is 1024.</summary>
    private static long? BytesOf(string text)
    {
        var digits = text.TakeWhile(char.IsAsciiDigit).Count();
        long unit = text[digits..].ToUpperInvariant() switch
        {
            "" or "B" => 1,
            "K" => 1000,
            "KB" => 1 << 10,
            "M" => 1_000_000,
            "MB" => 1 << 20,
            "G" => 1_000_000_000,
            "GB" => 1 << 30,
            _ => 0,
        };
        return unit > 0 && long.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out var number)
            && number <= long.MaxValue / unit
                ? number * unit
                : null;
    }
}
