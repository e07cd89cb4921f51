using System.Globalization;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Settings;
using KvStore.Ports.Keys;

namespace KvStore.Http.Api;

/// <summary>
/// Parses the parameters of a bucket request: <c>n r w pr pw dw</c> (numbers), <c>sloppy</c> (true or false), <c>ttl</c> (whole
/// seconds, 0 for none), <c>policy</c> (siblings, lww or strong), <c>placement</c>, <c>max_bytes</c>, <c>when_full</c>,
/// <c>evict_by</c>, <c>split_brain_protection</c> (true or false), <c>changes</c> and <c>changes_bytes</c>. An omitted parameter
/// keeps its current value, or takes the default in a new bucket. Pure.
/// </summary>
internal static class BucketRequest
{
    private static readonly string[] Numbers = ["n", "r", "w", "pr", "pw", "dw"];

    public static string[] Names { get; } =
    [
        "policy", "placement", .. Numbers, "sloppy", "ttl", "max_bytes", "when_full", "evict_by", "split_brain_protection",
        "changes", "changes_bytes",
    ];

    /// <summary>Returns a change that needs only the bucket's name.</summary>
    public static Outcome<BucketChange> Of(string name, Func<BucketName, BucketChange> change) =>
        BucketName.TryCreate(name, out var bucket, out var wrong)
            ? change(bucket)
            : Problem.Wrong($"{wrong} Nothing was changed.");

    /// <summary>Returns a change that creates the bucket, or alters it if the ring already has it.</summary>
    public static Outcome<BucketChange> Put(string name, IReadOnlyDictionary<string, string> parameters, Ring ring)
    {
        if (!BucketName.TryCreate(name, out var bucket, out var wrong)) return Problem.Wrong($"{wrong} Nothing was changed.");
        if (parameters.Keys.FirstOrDefault(key => !Names.Contains(key)) is { } unknown)
        {
            return Problem.Wrong(
                $"'{unknown}' is not a parameter of a bucket. Those are {string.Join(", ", Names)}. Nothing was changed.");
        }
        var known = Known(ring.Buckets, bucket, parameters);
        if (!PolicyOf(parameters, known).TryGet(out var policy, out var problem)) return problem;
        if (!QuorumOf(parameters, known?.Quorum ?? Default(parameters, policy, ring)).TryGet(out var quorum, out problem))
            return problem;
        if (!TtlOf(parameters, known?.DefaultTtl).TryGet(out var ttl, out problem)) return problem;
        if (ReadPlacement(parameters, out var placement) is { } unplaced) return unplaced;
        if (ReadLimit(parameters, out var maxBytes, out var whenFull) is { } invalid) return invalid;
        if (ReadOrder(parameters, out var evictBy) is { } unordered) return unordered;
        if (ReadProtection(parameters, out var isProtected) is { } unreadable) return unreadable;
        if (!FeedOf(parameters).TryGet(out var feed, out problem)) return problem;
        if (known is null)
            return new BucketChange.Create(bucket, policy, quorum, ttl.Value)
            {
                Placement = placement,
                MaxBytes = maxBytes ?? 0,
                WhenFull = whenFull ?? WhenFull.Refuse,
                EvictBy = evictBy ?? EvictionOrder.Lru,
                SplitBrainProtection = isProtected,
                Feed = feed,
            };
        if (placement is null || placement == known.Placement)
            return new BucketChange.Alter(bucket, quorum, ttl.Value)
            {
                // A form repeats the current values.
                MaxBytes = maxBytes == known.MaxBytes ? null : maxBytes,
                WhenFull = whenFull == known.WhenFull ? null : whenFull,
                EvictBy = evictBy,
                SplitBrainProtection = isProtected,
                Feed = feed,
            };
        return Problem.Wrong($"The placement of '{bucket}' is {PlacementNames.Of(known.Placement)}. Nothing was changed. "
            + "It can change only when the bucket is emptied: see kv bucket empty.");
    }

    /// <summary>Returns a change that deletes the bucket's keys and optionally sets a new placement.</summary>
    public static Outcome<BucketChange> Empty(string name, IReadOnlyDictionary<string, string> parameters)
    {
        if (parameters.Keys.FirstOrDefault(key => key != "placement") is { } unknown)
            return Problem.Wrong($"'{unknown}' is not a parameter here. The only one is placement. Nothing was changed.");
        if (ReadPlacement(parameters, out var placement) is { } problem) return problem;
        return Of(name, bucket => new BucketChange.Empty(bucket) { Placement = placement });
    }

    /// <summary>
    /// Finds the existing bucket. An implicit database counts as new if the request sets an immutable property.
    /// </summary>
    private static BucketDefinition? Known(
        BucketCatalogue buckets, BucketName name, IReadOnlyDictionary<string, string> parameters) =>
        buckets.IsImplicit(name) && parameters.Keys.Any(key => key is "policy" or "n" or "placement") ? null : buckets.Find(name);

    private static Problem? ReadPlacement(IReadOnlyDictionary<string, string> parameters, out KeyPlacement? placement)
    {
        placement = parameters.TryGetValue("placement", out var text) ? PlacementNames.Find(text) : null;
        return text is not null && placement is null
            ? Problem.Wrong($"'{text}' is not a placement. Use {PlacementNames.All}. Nothing was changed.")
            : null;
    }

    private static Problem? ReadLimit(IReadOnlyDictionary<string, string> parameters, out long? maxBytes, out WhenFull? whenFull)
    {
        maxBytes = parameters.TryGetValue("max_bytes", out var size) ? SettingValueParser.Bytes(size) : null;
        whenFull = parameters.TryGetValue("when_full", out var action) ? WhenFullNames.Find(action) : null;
        if (size is not null && maxBytes is null)
            return Problem.Wrong($"'{size}' is not a size. Use one such as 64MiB or 2GB, or 0 for none. Nothing was changed.");
        return action is not null && whenFull is null
            ? Problem.Wrong($"'{action}' is not an action for a full bucket. Use {WhenFullNames.All}. Nothing was changed.")
            : null;
    }

    private static Problem? ReadOrder(IReadOnlyDictionary<string, string> parameters, out EvictionOrder? order)
    {
        order = parameters.TryGetValue("evict_by", out var text) ? EvictionOrderNames.Find(text) : null;
        return text is not null && order is null
            ? Problem.Wrong($"'{text}' is not an order of eviction. Use {EvictionOrderNames.All}. Nothing was changed.")
            : null;
    }

    private static Problem? ReadProtection(IReadOnlyDictionary<string, string> parameters, out bool? isProtected)
    {
        isProtected = null;
        if (!parameters.TryGetValue("split_brain_protection", out var text)) return null;
        if (!bool.TryParse(text, out var value))
            return Problem.Wrong($"split_brain_protection must be true or false, and '{text}' is neither. Nothing was changed.");
        isProtected = value;
        return null;
    }

    private static Outcome<FeedEdit> FeedOf(IReadOnlyDictionary<string, string> parameters)
    {
        var retention = parameters.TryGetValue("changes", out var time) ? SettingValueParser.Duration(time) : null;
        var maxBytes = parameters.TryGetValue("changes_bytes", out var size) ? SettingValueParser.Bytes(size) : null;
        if (time is not null && retention is null)
            return Problem.Wrong($"'{time}' is not a time. Use one such as 7d or 12h, or 0 for no feed. Nothing was changed.");
        return size is not null && maxBytes is null
            ? Problem.Wrong($"'{size}' is not a size. Use one such as 64MiB or 2GB. Nothing was changed.")
            : new FeedEdit(retention, maxBytes);
    }

    private static Outcome<BucketPolicy> PolicyOf(IReadOnlyDictionary<string, string> parameters, BucketDefinition? known)
    {
        if (!parameters.TryGetValue("policy", out var text)) return known?.Policy ?? BucketPolicy.Siblings;
        if (PolicyNames.Find(text) is not { } policy)
            return Problem.Wrong($"'{text}' is not a policy. Use siblings, lww or strong. Nothing was changed.");
        return known is null || known.Policy == policy
            ? policy
            : Problem.Wrong(
                $"The policy of '{known.Name}' is {PolicyNames.Of(known.Policy)} and cannot become {text}. Nothing was changed. "
                + "Create another bucket with that policy and copy the keys.");
    }

    /// <summary>
    /// Returns majority quorums for the requested N. N defaults to 3, or to the ring's replica count if that is lower.
    /// </summary>
    private static Quorum Default(IReadOnlyDictionary<string, string> parameters, BucketPolicy policy, Ring ring)
    {
        var n = parameters.TryGetValue("n", out var text) && TryNumber(text, out var asked) && asked is >= 1 and <= Quorum.MaxN
            ? asked
            : Math.Min(3, ring.Replicas);
        return Quorum.OfMajorities(n, sloppy: policy != BucketPolicy.Strong);
    }

    private static Outcome<Quorum> QuorumOf(IReadOnlyDictionary<string, string> parameters, Quorum before)
    {
        var numbers = new Dictionary<string, int>
        {
            ["n"] = before.N, ["r"] = before.R, ["w"] = before.W, ["pr"] = before.PR, ["pw"] = before.PW, ["dw"] = before.DW,
        };
        foreach (var name in Numbers.Where(parameters.ContainsKey))
        {
            if (!TryNumber(parameters[name], out var value))
                return Problem.Wrong($"{name} must be a number, and '{parameters[name]}' is not. Nothing was changed.");
            numbers[name] = value;
        }
        var sloppy = before.Sloppy;
        if (parameters.TryGetValue("sloppy", out var text) && !bool.TryParse(text, out sloppy))
            return Problem.Wrong($"sloppy must be true or false, and '{text}' is neither. Nothing was changed.");
        // N is immutable. Pass a changed N on regardless of the other numbers, so that it is refused with the right advice.
        return numbers["n"] != before.N && numbers["n"] is >= 1 and <= Quorum.MaxN ? Quorum.OfMajorities(numbers["n"], sloppy)
            : Quorum.TryCreate(
                numbers["n"], numbers["r"], numbers["w"], numbers["pr"], numbers["pw"], numbers["dw"], sloppy, out var quorum,
                out var wrong)
                ? quorum
            : Problem.Wrong($"{wrong} Nothing was changed.");
    }

    private static Outcome<Ttl> TtlOf(IReadOnlyDictionary<string, string> parameters, TimeSpan? before)
    {
        if (!parameters.TryGetValue("ttl", out var text)) return new Ttl(before);
        if (!TryNumber(text, out var seconds))
            return Problem.Wrong($"The ttl must be in whole seconds, 0 for none, and '{text}' is not. Nothing was changed.");
        return new Ttl(seconds == 0 ? null : TimeSpan.FromSeconds(seconds));
    }

    private static bool TryNumber(string text, out int value) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value);

    /// <summary>An optional time to live.</summary>
    private readonly record struct Ttl(TimeSpan? Value);
}
