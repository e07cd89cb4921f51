using System.Globalization;
using KvStore.Benchmarks.Moves;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Scale;

/// <summary>The validated options of `./kv bench scale`.</summary>
internal sealed class ScalePlan(Options options)
{
    /// <summary>The keys have eight digits.</summary>
    private const int MaxKeys = 100_000_000;

    private static readonly string[] UsualParts = ["idle", "rate", "scan", "crash", "repair", "backup", "files"];
    private static readonly string[] AllParts = [.. UsualParts, "reap", "moves"];

    public static readonly Options.Option[] Known =
    [
        new("keys", "LIST", "1000000,10000000,100000000", "the numbers of keys. The others are compared with the first"),
        new("value-size", "BYTES", "100", "bytes of a value"),
        new("file-keys", "N", "30000000", "the number of 400-byte values that the part files imports and exports"),
        new("memory", "MIB", "2048", "the memory budget of each node"),
        new("seconds", "S", "20", "length of the idle time and of the load, whose warm-up is three times as long"),
        new("parts", "LIST", string.Join(',', UsualParts), "the measurements to make. Also: reap, moves"),
        .. MovePlan.Known,
        new("placement", "NAME", "tag", "the placement of the keys. together: all in one partition"),
        new("app", "DIR", "", "the built programs to measure. Empty: artifacts/app of this checkout"),
        new("port-offset", "N", "900", "added to the ports of the nodes"),
    ];

    public IReadOnlyList<int> Sizes { get; } = [.. options.Text("keys").Split(',').Select(SizeOf)];

    public int ValueBytes { get; } = options.Number("value-size", 8, 1 << 16);

    public int FileKeys { get; } = options.Number("file-keys", 10_000, MaxKeys);

    public int MemoryMiB { get; } = options.Number("memory", 384, 1 << 20);

    public int Seconds { get; } = options.Number("seconds", 1, 3600);

    public IReadOnlyList<string> Parts { get; } =
        [.. options.Text("parts").Split(',').Select(part => Options.OneOf("parts", part, AllParts))];

    public string Placement { get; } = Options.OneOf("placement", options.Text("placement"), ["tag", "key", "together"]);

    public string Cli { get; } = Path.Combine(RequestsPlan.AppOf(options), "KvStore.Cli.dll");

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);

    public MovePlan Moves { get; } = new(options);

    public bool MeasuresServing => Parts.Except(["backup", "files", "moves"]).Any();

    private static int SizeOf(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var keys) && keys is >= 10_000 and <= MaxKeys
            ? keys
            : throw new UsageException($"--keys takes numbers from 10000 to {MaxKeys}, but not '{text}'.");
}
