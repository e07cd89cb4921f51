using System.Globalization;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands.Expiries;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Http.Api;

/// <summary>
/// The key and options of a value request. The key is in the path, or in <c>key</c> or <c>hex</c>. The options are <c>n r pr w pw
/// dw sloppy strict monotonic</c> as in the KV commands of the Redis port, <c>ttl</c> in seconds and <c>timeout</c> in
/// milliseconds.
/// </summary>
internal sealed record ValueRequest(BucketKey Key, VersionOptions Options)
{
    private static readonly string[] OfAll = ["key", "hex", "n", "sloppy", "strict", "timeout"];

    public static readonly string[] OfReads = [.. OfAll, "r", "pr", "monotonic"];
    public static readonly string[] OfDeletes = [.. OfAll, "w", "pw", "dw"];
    public static readonly string[] OfWrites = [.. OfDeletes, "ttl", "overwrite"];
    public static readonly string[] OfIncrements = ["key", "hex", "timeout", "increment"];

    /// <param name="request">The request.</param>
    /// <param name="bucketName">The bucket name from the path; null for the default bucket.</param>
    /// <param name="spaces">The buckets.</param>
    public static Outcome<ValueRequest> Read(HttpRequest request, string? bucketName, KeySpaces spaces)
    {
        var query = request.Query;
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        var known = isRead ? OfReads
            : HttpMethods.IsPut(request.Method) ? OfWrites
            : HttpMethods.IsPost(request.Method) ? OfIncrements
            : OfDeletes;
        if (!Find(request, bucketName, spaces, known).TryGet(out var found, out var problem)) return problem;
        if (!OptionsOf(query, found.Options, spaces.Gateway.Now).TryGet(out var options, out problem)) return problem;
        if (!isRead && !Preconditions.Read(request.Headers, options).TryGet(out options, out problem)) return problem;
        var hasCondition = options.IsConditional || options.Expected is not null;
        if (!options.Overwrites && !hasCondition && options.Bucket.Policy != BucketPolicy.Siblings)
            return Problem.Wrong(
                $"Bucket '{options.Bucket.Name}' keeps only the latest value, so overwrite=false would replace it. "
                + "Nothing was done. To write only a new key, send If-None-Match: *.");
        return found with { Options = options };
    }

    /// <summary>Reads the key, bucket and timeout. Refuses an unknown parameter, and a key that the account lacks.</summary>
    public static Outcome<ValueRequest> Find(HttpRequest request, string? bucketName, KeySpaces spaces, string[] known)
    {
        var query = request.Query;
        var longest = spaces.Gateway.MaxBudget;
        if (query.Keys.FirstOrDefault(name => !known.Contains(name, StringComparer.OrdinalIgnoreCase)) is { } unknown)
            return Problem.Wrong(
                $"'{unknown}' is not a parameter of {request.Method} here. "
                + $"Those are {string.Join(", ", known)}. Nothing was done.");
        if (!BucketName.TryCreate(bucketName ?? BucketName.Default.Value, out var name, out var wrong))
            return Problem.Wrong($"{wrong} Nothing was done.");
        var access = RequestAccess.Of(request);
        if (access.Use(name) is { } deniedBucket) return deniedBucket;
        if (!spaces.Bucket(name).TryGet(out var bucket, out var problem)) return problem;
        if (!KeyOf(request, bucketName is null ? 2 : 4).TryGet(out var bytes, out problem)) return problem;
        if (!Core.Identity.Key.TryCreate(bytes, out var key, out wrong)) return Problem.Wrong($"{wrong} Nothing was done.");
        if (access.Use(new BucketKey(name, key)) is { } deniedKey) return deniedKey;
        TimeSpan? budget = null;
        if (query.TryGetValue("timeout", out var timeout))
        {
            if (!TryNumber(timeout.ToString(), out var milliseconds) || milliseconds < 1
                || milliseconds > longest.TotalMilliseconds)
                return Problem.Wrong(
                    $"The timeout must be 1 to {longest.TotalMilliseconds:0} milliseconds "
                    + "(kv-store.timeouts.request). Nothing was done.");
            budget = TimeSpan.FromMilliseconds(milliseconds);
        }
        return new ValueRequest(new BucketKey(name, key), new VersionOptions(bucket) { Budget = budget });
    }

    private static Outcome<byte[]> KeyOf(HttpRequest request, int segments)
    {
        var target = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (!PathBytes.After(target, segments).TryGet(out var inPath, out var problem)) return problem;
        var named = QueryBytes.Find(request.QueryString, "key");
        var hex = request.Query.TryGetValue("hex", out var digits) ? digits.ToString() : null;
        if (inPath.Length == 0 && named is null && hex is null)
            return Problem.Wrong(
                "The request has no key. Nothing was done. "
                + "Give it in the path, as in /v1/keys/KEY, or as ?key=TEXT or ?hex=DIGITS.");
        if (inPath.Length == 0)
            return KeyEndpoints.TryReadBytes(named, hex, out var bytes, out var wrong) ? bytes : Problem.Wrong(wrong);
        return named is null && hex is null
            ? inPath
            : Problem.Wrong("The key is in the path and in a parameter. Nothing was done. Give it once.");
    }

    private static Outcome<VersionOptions> OptionsOf(IQueryCollection query, VersionOptions options, long now)
    {
        var bucket = options.Bucket;
        var given = query.Where(pair => RequestQuorum.Numbers.Contains(pair.Key.ToUpperInvariant()))
            .Select(
                pair => (pair.Key.ToUpperInvariant(), TryNumber(pair.Value.ToString(), out var value) ? value : default(long?)))
            .ToList();
        if (!FlagOf(query, "sloppy").TryGet(out var sloppy, out var problem)) return problem;
        if (!FlagOf(query, "strict").TryGet(out var strict, out problem)) return problem;
        if (!FlagOf(query, "monotonic").TryGet(out var monotonic, out problem)) return problem;
        if (!FlagOf(query, "overwrite").TryGet(out var overwrite, out problem)) return problem;
        if (sloppy != Flag.None && strict != Flag.None)
            return Problem.Wrong("The parameters sloppy and strict cannot be used together. Nothing was done.");
        var isSloppy = sloppy == Flag.Yes || strict == Flag.No
            || (sloppy == Flag.None && strict == Flag.None && bucket.Quorum.Sloppy);
        if (!RequestQuorum.Read(given, isSloppy, bucket).TryGet(out var quorum, out problem)) return problem;

        var expiresAt = 0L;
        if (query.TryGetValue("ttl", out var ttl)
            && !(TryNumber(ttl.ToString(), out var seconds) && seconds > 0
                && new Expiry(ExpiryUnit.Seconds, seconds).TryAt(now, out expiresAt)))
            return Problem.Wrong($"The ttl must be in whole seconds, 1 or more, and '{ttl}' is not. Nothing was done.");
        return options with
        {
            Quorum = given.Count > 0 || sloppy != Flag.None || strict != Flag.None ? quorum : null,
            Overwrites = overwrite != Flag.No,
            ExpiresAt = expiresAt,
            TimeToLive = expiresAt == 0 ? 0 : expiresAt - now,
            IsMonotonic = monotonic == Flag.Yes,
        };
    }

    /// <summary>Reads a Boolean parameter. A name without a value means true, as in Redis commands.</summary>
    private static Outcome<Flag> FlagOf(IQueryCollection query, string name)
    {
        if (!query.TryGetValue(name, out var text)) return Flag.None;
        if (text.ToString().Length == 0) return Flag.Yes;
        return bool.TryParse(text, out var isSet) ? isSet ? Flag.Yes : Flag.No
            : Problem.Wrong($"The parameter {name} must be true or false, and '{text}' is neither. Nothing was done.");
    }

    private static bool TryNumber(string text, out long value) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value);

    private enum Flag
    {
        None = 0,
        Yes = 1,
        No = 2,
    }
}
