using KvStore.Benchmarks.Requests.Peers;

namespace KvStore.Benchmarks.Requests;

/// <summary>The validated options of `./kv bench requests`.</summary>
internal sealed class RequestsPlan(Options options)
{
    public static readonly Options.Option[] Known =
    [
        new("parts", "LIST", "all", $"all, or some of {string.Join(", ", Part.All.Select(part => part.Name))}"),
        new("app", "DIR", "", "the built programs to measure. Empty: artifacts/app of this checkout"),
        new("beside", "DIR", "", $"the built programs of release {LastRelease.Name}. Empty: built once under artifacts/earlier"),
        new("keys", "N", "100000", "uniformly distributed keys, which are written before the measurement"),
        new("warmup", "S", "50", "unmeasured load on each new cluster, and again before the commands"),
        new("rounds", "N", "5", "measurements of each system under each load. The tables show their medians"),
        new("seconds", "S", "2", "length of each measurement"),
        new("nodes", "N", "3", "nodes in each cluster of the part pipelines"),
        new("loads", "LIST", string.Join(',', PipelinesPart.Loads.Keys), "the loads of the part pipelines"),
        new("peers", "LIST", string.Join(',', PeerKind.All.Select(kind => kind.Name)), "the stores of the part peers"),
        new("tests", "LIST", "all", $"the tests of the part redis-benchmark: all, or some of {RedisBenchmarkTest.Names}"),
        new("requests", "N", "10000", "requests in each measurement of the part redis-benchmark"),
        new("port-offset", "N", "700", "added to the ports of the servers"),
    ];

    public static string Artifacts =>
        Path.GetFullPath(Path.Combine(Environment.GetEnvironmentVariable("KV_ROOT") ?? ".", "artifacts"));

    public IReadOnlyList<Part> Parts { get; } = options.Text("parts") is "all"
        ? Part.All
        : [.. Part.All.Intersect(options.Text("parts").Split(',').Select(PartNamed))];

    public IReadOnlyList<Action<PipelinesPart>> Loads { get; } =
    [
        .. options.Text("loads").Split(',').Select(name => PipelinesPart.Loads.GetValueOrDefault(name)
            ?? throw new UsageException($"There is no load '{name}'; --help lists them.")),
    ];

    public string App { get; } = AppOf(options);

    public string? Beside { get; } = options.Text("beside") is { Length: > 0 } beside ? Programs(beside) : null;

    public int Keys { get; } = options.Number("keys", 1, 10_000_000);

    public int WarmUp { get; } = options.Number("warmup", 0, 3600);

    /// <summary>For servers that have no JIT compiler to wait for.</summary>
    public int PeerWarmUp => Math.Min(WarmUp, 4);

    public int Rounds { get; } = options.Number("rounds", 1, 100);

    public int Seconds { get; } = options.Number("seconds", 1, 3600);

    public int Nodes { get; } = options.Number("nodes", 3, 8);

    public IReadOnlyList<PeerKind> Peers { get; } = PeerKind.Select(options.Text("peers"));

    public IReadOnlyList<RedisBenchmarkTest> Tests { get; } = RedisBenchmarkTest.Select(options.Text("tests"));

    public int Requests { get; } = options.Number("requests", RedisBenchmarkTest.MinRequests, 10_000_000);

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);

    public static string AppOf(Options options) =>
        Programs(options.Text("app") is { Length: > 0 } app ? app : Path.Combine(Artifacts, "app"));

    private static string Programs(string directory) => File.Exists(Path.Combine(directory, "KvStore.Server.dll"))
        ? Path.GetFullPath(directory)
        : throw new UsageException($"{directory} lacks KvStore.Server.dll. Name a build's artifacts/app.");

    private static Part PartNamed(string name) => Part.All.FirstOrDefault(part => part.Name == name)
        ?? throw new UsageException($"There is no part '{name}'; --help lists them.");
}
