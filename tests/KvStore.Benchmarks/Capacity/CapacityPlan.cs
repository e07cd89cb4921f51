using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Capacity;

/// <summary>The validated options of `./kv bench capacity`.</summary>
internal sealed class CapacityPlan(Options options)
{
    public static readonly Options.Option[] Known =
    [
        new("keys", "N", "1000000", "the usual number of keys. Each of the three nodes holds them all"),
        new("factor", "N", "10", "how many times as many keys the large cluster has. 1: measure only the usual size"),
        new("memory", "MIB", "512", "the memory budget of each node"),
        new("seconds", "S", "20", "length of each measurement of a load, and of the warm-up before it"),
        new("soak", "MINUTES", "0", "instead of the table, run a load with expiring keys, and print memory and disk use"),
        new("app", "DIR", "", "the built programs to measure. Empty: artifacts/app of this checkout"),
        new("port-offset", "N", "800", "added to the ports of the nodes"),
    ];

    public int Keys { get; } = options.Number("keys", 1000, 20_000_000);

    public int Factor { get; } = options.Number("factor", 1, 100);

    public int MemoryMiB { get; } = options.Number("memory", 384, 1 << 20);

    public int Seconds { get; } = options.Number("seconds", 1, 3600);

    public int SoakMinutes { get; } = options.Number("soak", 0, 10_000);

    public string App { get; } = RequestsPlan.AppOf(options);

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);
}
