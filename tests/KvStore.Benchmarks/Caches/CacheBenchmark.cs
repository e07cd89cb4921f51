using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Caches;

/// <summary>`./kv bench cache`: a bucket that evicts, on three nodes. Each part has a new cluster.</summary>
internal static class CacheBenchmark
{
    public const string ChildCommand = "cache-child";

    private static readonly Dictionary<string, Func<CacheCluster, Options, Task>> Parts = new()
    {
        ["size"] = CacheSizePart.Run,
        ["size-down"] = async (cache, options) =>
        {
            await cache.KillOneNode();
            await CacheSizePart.Run(cache, options);
        },
        ["hit-rate"] = HitRatePart.Run,
        ["speed"] = CacheSpeedPart.Run,
    };

    private static readonly Options.Option[] Known =
    [
        new("parts", "LIST", string.Join(',', Parts.Keys), "what to measure"),
        new("policy", "NAME", "siblings", "the policy of the buckets: siblings or lww"),
        new("limit", "MIB", "64", "the size limit of the cache"),
        new("times", "N", "10", "size: the data written, as a multiple of the limit"),
        new("rate", "N", "1000", "size: writes per second. hit-rate reads four times as fast"),
        new("rounds", "N", "4", "speed: rounds of writes in each bucket. Reads have four times as many, of one second"),
        new("seconds", "S", "8", "speed: length of a round of writes"),
        new("warmup", "S", "15", "unmeasured load on each new cluster"),
        .. RequestsPlan.Known.Where(option => option.Name is "app" or "port-offset"),
    ];

    internal static int Run(string[] arguments) => Options.Run("cache", Known, arguments, options =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (options.Text("parts").Split(',').Except(Parts.Keys).FirstOrDefault() is { } unknown)
            throw new UsageException($"There is no part '{unknown}'; --help lists them.");
        if (options.Text("policy") is not ("siblings" or "lww")) throw new UsageException("--policy is siblings or lww.");
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => Options.Run("cache", Known, arguments, options =>
    {
        Sandbox.FollowParent();
        foreach (var part in options.Text("parts").Split(',')) Measure(part, options, directory).GetAwaiter().GetResult();
        return 0;
    });

    private static async Task Measure(string part, Options options, string directory)
    {
        var portOffset = options.Number("port-offset", 0, 50_000);
        var limit = options.Number("limit", 1, 1024);
        Testbed.RequireFreePorts(3, portOffset);
        await using var nodes = new NodeSetup(RequestsPlan.AppOf(options)).Start(3, directory, portOffset);
        var cache = new CacheCluster(nodes, limit << 20);
        await cache.Prepare(options.Text("policy"), options.Number("warmup", 0, 3600));
        Console.WriteLine($"\n| {part}, {limit} MiB, {options.Text("policy")} | measured | target |\n|---|--:|--:|");
        await Parts[part](cache, options);
        Console.WriteLine($"| errors | {cache.Errors} | |");
    }
}
