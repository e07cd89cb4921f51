namespace KvStore.Benchmarks.Faults;

/// <summary>The validated options of `./kv bench faults`.</summary>
internal sealed class FaultPlan(Options options)
{
    public static readonly Options.Option[] Known =
    [
        new("app", "DIR", "", "the built programs to measure. Empty: artifacts/app of this checkout"),
        new("nodes", "LIST", "3,5", "cluster sizes, from 3 to 9"),
        new("faults", "LIST", "all", $"all, none, or some of {string.Join(", ", Fault.All.Select(fault => fault.Name))}"),
        new("rate", "N", "500", "requests per second around a fault"),
        new("warmup", "S", "30", "full load after the start of a cluster"),
        new("settle", "S", "3", "unmeasured load before each baseline. It continues while a node is considered slow"),
        new("baseline", "S", "5", "measured load before each fault"),
        new("seconds", "S", "15", "length of each fault"),
        new("after", "S", "7", "load after healing, during which leadership returns"),
        new("healthy", "S", "600", "length of the run at full load without faults. 0: none"),
        new("beside", "DIR", "", "other built programs, whose rate without faults is compared with that of --app"),
        new("rounds", "N", "20", "rounds of that comparison"),
        new("logs", "DIR", "", "saves the nodes' logs and the slow or failed requests of each run"),
        new("port-offset", "N", "600", "added to the ports of the nodes"),
    ];

    public string App { get; } = Programs(options.Text("app") is { Length: > 0 } app
        ? app
        : Path.Combine(Environment.GetEnvironmentVariable("KV_ROOT") ?? ".", "artifacts", "app"));

    public string? Beside { get; } = options.Text("beside") is { Length: > 0 } beside ? Programs(beside) : null;

    public IReadOnlyList<int> Sizes { get; } = [.. options.Text("nodes").Split(',').Select(SizeOf)];

    public IReadOnlyList<Fault> Faults { get; } = options.Text("faults") switch
    {
        "all" => Fault.All,
        "none" => [],
        var names => [.. names.Split(',').Select(FaultNamed)],
    };

    public int Rate { get; } = options.Number("rate", 10, 20_000);

    public int WarmUp { get; } = options.Number("warmup", 0, 3600);

    public int Settle { get; } = options.Number("settle", 0, 3600);

    public int Baseline { get; } = options.Number("baseline", 1, 3600);

    public int Seconds { get; } = options.Number("seconds", 2, 3600);

    public int After { get; } = options.Number("after", 0, 3600);

    public int Healthy { get; } = options.Number("healthy", 0, 86_400);

    public int Rounds { get; } = options.Number("rounds", 1, 100);

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);

    /// <summary>Saves a log, if the options ask for logs.</summary>
    public void Save(string name, IEnumerable<string> lines)
    {
        if (options.Text("logs") is not { Length: > 0 } logs) return;
        File.WriteAllLines(Path.Combine(Directory.CreateDirectory(logs).FullName, $"{name}.log"), lines);
    }

    private static string Programs(string directory) =>
        File.Exists(Path.Combine(directory, "KvStore.Server.dll")) && File.Exists(Path.Combine(directory, "KvStore.Cli.dll"))
            ? Path.GetFullPath(directory)
            : throw new UsageException($"{directory} lacks KvStore.Server.dll or KvStore.Cli.dll. Name a build's artifacts/app.");

    private static int SizeOf(string text) => text is [>= '3' and <= '9']
        ? text[0] - '0'
        : throw new UsageException($"--nodes must list whole numbers from 3 to 9, not '{text}'.");

    private static Fault FaultNamed(string name) => Fault.All.FirstOrDefault(fault => fault.Name == name)
        ?? throw new UsageException($"There is no fault '{name}'; --help lists them.");
}
