using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Sites;

/// <summary>`./kv bench sites`: node processes in three sites, with delay between them.</summary>
internal static class SitesBenchmark
{
    public const string ChildCommand = "sites-child";

    private static readonly Dictionary<string, Func<SiteTestbed, Task>> Parts = new()
    {
        ["latency"] = SiteLatencyPart.Run,
        ["jitter"] = SiteJitterPart.Run,
        ["loss"] = SiteLossPart.Run,
        ["refill"] = SiteRefillPart.Run,
    };

    private static readonly Options.Option[] Known =
    [
        new("parts", "LIST", string.Join(',', Parts.Keys), "what to measure"),
        new("nodes", "N", "3", "the nodes in all sites together: 3 or 6"),
        new("rate", "N", "200", "requests per second"),
        new("seconds", "S", "10", "latency: length of the load in each site. loss: length of each fault"),
        new("lose", "LIST", "a,b,c", "loss, refill: the sites to lose, one at a time"),
        new("refill-mib", "N", "256", "refill: the size of all values"),
        new("refill-buckets", "LIST", "default,strong", "refill: the buckets, each in a cluster of its own"),
        new("jitter-seconds", "S", "600", "jitter: length of the load"),
        new("warmup", "S", "40", "unmeasured load on a new cluster. Half as long after a site has returned"),
        .. RequestsPlan.Known.Where(option => option.Name is "app" or "port-offset"),
    ];

    internal static int Run(string[] arguments) => Options.Run("sites", Known, arguments, options =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (options.Text("parts").Split(',').Except(Parts.Keys).FirstOrDefault() is { } unknown)
            throw new UsageException($"There is no part '{unknown}'; --help lists them.");
        if (options.Text("nodes") is not ("3" or "6")) throw new UsageException("--nodes is 3 or 6.");
        if (options.Text("lose").Split(',').Except(SiteCluster.Sites).Any())
            throw new UsageException("--lose is a list of the sites a, b and c.");
        if (options.Text("refill-buckets").Split(',').Except(["default", StrongKeysBucket.Name]).Any())
            throw new UsageException("--refill-buckets is a list of default and strong.");
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => Options.Run("sites", Known, arguments, options =>
    {
        Sandbox.FollowParent();
        using var testbed = new SiteTestbed(options, directory);
        foreach (var part in options.Text("parts").Split(',')) Parts[part](testbed).GetAwaiter().GetResult();
        return 0;
    });
}
