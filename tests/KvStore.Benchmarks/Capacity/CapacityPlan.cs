using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Capacity;

/// <summary>The validated options of `./kv bench capacity`.</summary>
internal sealed class CapacityPlan(Options options)
{
    private static readonly string[] AllParts = ["backups", "rate", "scan", "restart", "join", "flush"];

    public static readonly Options.Option[] Known =
    [
        new("keys", "N", "1000000", "the usual number of keys. Each of the three nodes holds them all"),
        new("factor", "N", "10", "how many times as many keys the large cluster has. 1: measure only the usual size"),
        new("memory", "MIB", "512", "the memory budget of each node"),
        new("seconds", "S", "20", "length of each measurement of a load, and of the warm-up before it"),
        new("parts", "LIST", string.Join(',', AllParts), "the measurements to make after the keys are written"),
        new("placement", "NAME", "tag", "the placement of the keys. together: all in one partition"),
        new("soak", "MINUTES", "0", "instead of the table, run a load with expiring keys, and print memory and disk use"),
        new("soak-rate", "N", "2000", "operations per second of that load"),
        new("app", "DIR", "", "the built programs to measure. Empty: artifacts/app of this checkout"),
        new("port-offset", "N", "800", "added to the ports of the nodes"),
    ];

    public int Keys { get; } = options.Number("keys", 1000, 20_000_000);

    public int Factor { get; } = options.Number("factor", 1, 100);

    public int MemoryMiB { get; } = options.Number("memory", 384, 1 << 20);

    public int Seconds { get; } = options.Number("seconds", 1, 3600);

    public int SoakMinutes { get; } = options.Number("soak", 0, 10_000);

    public int SoakRate { get; } = options.Number("soak-rate", 1, 1_000_000);

    public IReadOnlyList<string> Parts { get; } =
        [.. options.Text("parts").Split(',').Select(part => Options.OneOf("parts", part, AllParts))];

    public string Placement { get; } = Options.OneOf("placement", options.Text("placement"), ["tag", "key", "together"]);

    public string App { get; } = RequestsPlan.AppOf(options);

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);
}
