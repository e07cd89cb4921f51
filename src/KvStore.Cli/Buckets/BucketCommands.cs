using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Buckets;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Cli.Buckets;

/// <summary>
/// kv bucket list|create|change|empty|drop. The ring's members agree on each change, which takes effect on all nodes with the
/// next epoch.
/// </summary>
internal static class BucketCommands
{
    private static readonly string[] Numbers = ["n", "r", "w", "pr", "pw", "dw"];

    public static Command Create() => new("bucket", "List, create, change, empty and drop buckets.")
    {
        HttpVerb.Create("list", "List the buckets.", List),
        Put("create", "Create a bucket. Its N and its policy cannot be changed later.", mustExist: false),
        Put("change", "Change the quorums, TTL, size limit, change feed or other settings of a bucket.", mustExist: true),
        Empty(),
        Drop(),
    };

    private static Task<int> List(VerbContext context) => HttpVerb.Show<BucketsResponse>(context, "/v1/buckets", answer =>
    {
        var table = new TextTable(
            "bucket", "policy", "n", "r", "w", "pr", "pw", "dw", "sloppy", "ttl s", "created", "placement", "keys", "bytes",
            "items", "events", "snapshots", "max bytes", "when full", "split-brain protection", "evict by", "changes s");
        foreach (var bucket in answer.Buckets)
            table.AddValues(
                bucket.Name, bucket.Policy, bucket.N, bucket.R, bucket.W, bucket.Pr, bucket.Pw, bucket.Dw, bucket.Sloppy,
                bucket.TtlSeconds, bucket.Created, bucket.Placement, bucket.Keys, bucket.Bytes, bucket.Items, bucket.Events,
                bucket.Snapshots, bucket.MaxBytes, bucket.WhenFull, bucket.SplitBrainProtection, bucket.EvictBy,
                bucket.ChangesSeconds);
        table.Write(Console.Out);
    });

    private static Command Put(string verb, string description, bool mustExist)
    {
        var name = NameArgument();
        var numbers = Numbers.Select(
            number => new Option<int?>($"--{number}") { Description = $"its {number.ToUpperInvariant()}" }).ToArray();
        var ttl = new Option<int?>("--ttl") { Description = "the default TTL of values, in seconds. 0: no expiry" };
        var sloppy = new Option<bool?>("--sloppy")
        {
            Description = "whether fallbacks may replace unreachable primaries: true or false",
        };
        var policy = new Option<string?>("--policy") { Description = "siblings (the default), lww or strong" };
        policy.CompletionSources.Add("siblings", "lww", "strong");
        var placement = PlacementOption("tag (the default), key or together");
        var maxBytes = new Option<string?>("--max-bytes") { Description = "the size limit of one copy, such as 64MiB. 0: none" };
        var whenFull = new Option<string?>("--when-full") { Description = "refuse (the default), evict or evict-expiring" };
        whenFull.CompletionSources.Add("refuse", "evict", "evict-expiring");
        var evictBy = new Option<string?>("--evict-by") { Description = "lru (the default), lfu, lrm, random or ttl" };
        evictBy.CompletionSources.Add("lru", "lfu", "lrm", "random", "ttl");
        var protection = new Option<bool?>("--split-brain-protection")
        {
            Description = "whether conditional writes, pops and scripts need a majority: true (the default) or false",
        };
        var changes = new Option<string?>("--changes") { Description = "how long to keep a change feed, such as 7d. 0: no feed" };
        var changesBytes = new Option<string?>("--changes-bytes")
        {
            Description = "the most that one node keeps of the feed (default: 1GiB)",
        };
        Symbol[] symbols = mustExist
            ? [name, .. numbers.Skip(1), ttl, sloppy, maxBytes, whenFull, evictBy, protection, changes, changesBytes]
            : [name, .. numbers, ttl, sloppy, policy, placement, maxBytes, whenFull, evictBy, protection, changes, changesBytes];
        return HttpVerb.Create(verb, description, async context =>
        {
            var parsed = context.Parsed;
            var query = numbers
                .Select(number =>
                    (Name: number.Name.TrimStart('-'), Value: symbols.Contains(number) ? parsed.GetValue(number) : null))
                .Append((Name: "ttl", Value: parsed.GetValue(ttl)))
                .Where(number => number.Value is not null)
                .Select(number => $"{number.Name}={number.Value}");
            if (parsed.GetValue(sloppy) is { } counts) query = query.Append($"sloppy={(counts ? "true" : "false")}");
            if (!mustExist && parsed.GetValue(policy) is { } wanted)
                query = query.Append($"policy={Uri.EscapeDataString(wanted)}");
            if (!mustExist && parsed.GetValue(placement) is { } placed)
                query = query.Append($"placement={Uri.EscapeDataString(placed)}");
            if (parsed.GetValue(maxBytes) is { } size) query = query.Append($"max_bytes={Uri.EscapeDataString(size)}");
            if (parsed.GetValue(whenFull) is { } action) query = query.Append($"when_full={Uri.EscapeDataString(action)}");
            if (parsed.GetValue(evictBy) is { } order) query = query.Append($"evict_by={Uri.EscapeDataString(order)}");
            if (parsed.GetValue(protection) is { } isProtected)
                query = query.Append($"split_brain_protection={(isProtected ? "true" : "false")}");
            if (parsed.GetValue(changes) is { } time) query = query.Append($"changes={Uri.EscapeDataString(time)}");
            if (parsed.GetValue(changesBytes) is { } kept) query = query.Append($"changes_bytes={Uri.EscapeDataString(kept)}");
            return await Put(context, parsed.GetValue(name)!, string.Join('&', query), mustExist);
        }, symbols);
    }

    private static async Task<int> Put(VerbContext context, string name, string query, bool mustExist)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            var buckets = await endpoint.Get<BucketsResponse>("/v1/buckets?counts=false", context.Cancelled);
            var isImplicit = buckets.Databases.Any(database => database.Name == name);
            if (!isImplicit && buckets.Buckets.Any(bucket => bucket.Name == name) != mustExist)
                throw new CliException(ExitCode.Failed, mustExist
                    ? $"there is no bucket '{name}'; nothing was changed. "
                        + "kv bucket list shows all buckets, kv bucket create makes a new one."
                    : $"bucket '{name}' exists already; nothing was changed. Use kv bucket change, or another name.");
            var answer = await endpoint.Send<ChangeResponse>(
                HttpMethod.Put, $"/v1/buckets/{Uri.EscapeDataString(name)}?{query}", context.Cancelled);
            return HttpVerb.Say(context, answer, _ => $"{(mustExist ? "changed" : "created")}: bucket {name}");
        }
    }

    private static Command Empty()
    {
        var name = NameArgument();
        var placement = PlacementOption("tag, key or together (default: unchanged)");
        var yes = Confirmation.YesOption();
        return HttpVerb.Create("empty", "Delete everything in a bucket. The bucket stays.", async context =>
        {
            var bucket = context.Parsed.GetValue(name)!;
            var query = context.Parsed.GetValue(placement) is { } placed ? $"?placement={Uri.EscapeDataString(placed)}" : "";
            if (Confirmation.IsNeeded(context.Parsed, yes)) await ConfirmLoss(context, bucket);
            return await HttpVerb.Do(
                context, HttpMethod.Post, $"/v1/buckets/{Uri.EscapeDataString(bucket)}/empty{query}",
                _ => $"emptied: bucket {bucket}");
        }, name, placement, yes);
    }

    private static Option<string?> PlacementOption(string choices)
    {
        var option = new Option<string?>("--placement") { Description = $"how keys are grouped into partitions: {choices}" };
        option.CompletionSources.Add("tag", "key", "together");
        return option;
    }

    private static Command Drop()
    {
        var name = NameArgument();
        var yes = Confirmation.YesOption();
        return HttpVerb.Create("drop", "Drop a bucket with everything in it.", async context =>
        {
            var bucket = context.Parsed.GetValue(name)!;
            if (Confirmation.IsNeeded(context.Parsed, yes)) await ConfirmLoss(context, bucket);
            return await HttpVerb.Do(
                context, HttpMethod.Delete, $"/v1/buckets/{Uri.EscapeDataString(bucket)}",
                _ => $"dropped: bucket {bucket} with everything in it");
        }, name, yes);
    }

    /// <summary>An unknown bucket needs no question, because the node refuses the change.</summary>
    private static async Task ConfirmLoss(VerbContext context, string bucket)
    {
        if (!(await BucketContents.OfAll(context)).TryGetValue(bucket, out var contents)) return;
        HttpVerb.Remark($"This permanently deletes everything in bucket {bucket}: {contents.Describe()}.");
        await Confirmation.Require(context.Cancelled);
    }

    private static Argument<string> NameArgument() => new("name") { Description = "the name of the bucket" };
}
