using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Cost;

/// <summary>The validated options of `./kv bench cost`.</summary>
internal sealed class CostPlan(Options options)
{
    private static readonly Dictionary<string, Workload> Named = new()
    {
        ["pipelined"] = Workload.Pipelined,
        ["concurrent"] = Workload.Concurrent,
        ["sequential"] = Workload.Sequential,
        ["get"] = Workload.Concurrent with { ReadPercent = 100 },
        ["set"] = Workload.Concurrent.Only(CommandTemplate.Set),
        ["hset"] = Workload.Concurrent.Only(CommandTemplate.OtherWrites.Single(write => write.Name == "HSET")),
        ["strong"] = Workload.Concurrent with { Bucket = StrongKeysBucket.Name },
    };

    public static readonly Options.Option[] Known =
    [
        new("app", "DIR", "", $"the built programs to measure, or {LastRelease.Name}. Empty: artifacts/app of this checkout"),
        new("loads", "LIST", "concurrent", $"some of {string.Join(", ", Named.Keys)}"),
        new("quick", null, "off", "run without Valgrind, and show CPU time instead of instructions"),
        new("keys", "N", "100000", "uniformly distributed keys, which are written before the measurement"),
        new("operations", "N", "60000", "measured operations of a pipelined load, times 7 with --quick. Other loads send fewer"),
        new("functions", "N", "10", "the most expensive functions to list for each stage"),
        new("port-offset", "N", "700", "added to the ports of the nodes"),
    ];

    public string App { get; } = options.Text("app") is LastRelease.Name ? LastRelease.App : RequestsPlan.AppOf(options);

    public IReadOnlyList<Workload> Loads { get; } = [.. options.Text("loads").Split(',').Select(LoadNamed)];

    public bool IsQuick { get; } = options.Flag("quick");

    public int Keys { get; } = options.Number("keys", 1, 10_000_000);

    public int Functions { get; } = options.Number("functions", 0, 10_000);

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);

    private int Operations { get; } = options.Number("operations", 100, 10_000_000) * (options.Flag("quick") ? 7 : 1);

    /// <summary>Slower loads send fewer operations, so that all take a similar time.</summary>
    public int OperationsOf(Workload load) => Operations / (load.Depth > 1 ? 1 : load.Connections > 1 ? 3 : 10);

    private static Workload LoadNamed(string name) =>
        Named.GetValueOrDefault(name) ?? throw new UsageException($"There is no load '{name}'; --help lists them.");
}
