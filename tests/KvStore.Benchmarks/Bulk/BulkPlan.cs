using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Bulk;

/// <summary>The validated options of `./kv bench bulk`.</summary>
internal sealed class BulkPlan(Options options)
{
    private static readonly string[] AllParts = ["pipe", "scan", "join", "restore", "import", "latency"];

    public static readonly Options.Option[] Known =
    [
        new("keys", "N", "1000000", "the number of keys, with JSON values of about 400 bytes"),
        new("parts", "LIST", string.Join(',', AllParts), "the measurements to make"),
        new("no-baseline", null, "off", $"leave out release {LastRelease.Name}"),
        new("seconds", "S", "10", "length of the load before the join of the part latency"),
        new("app", "DIR", "", "the built programs to measure. Empty: artifacts/app of this checkout"),
        new("beside", "DIR", "", $"the built programs of release {LastRelease.Name}. Empty: built once under artifacts/earlier"),
        new("port-offset", "N", "800", "added to the ports of the nodes"),
    ];

    public int Keys { get; } = options.Number("keys", 1000, 20_000_000);

    public IReadOnlyList<string> Parts { get; } = [.. options.Text("parts").Split(',').Select(part =>
        AllParts.Contains(part) ? part : throw new UsageException($"There is no part '{part}'; --help lists them."))];

    public bool HasBaseline { get; } = !options.Flag("no-baseline");

    public int Seconds { get; } = options.Number("seconds", 1, 3600);

    public string Cli { get; } = CliOf(RequestsPlan.AppOf(options));

    public string? BesideCli { get; } = options.Text("beside") is { Length: > 0 } beside ? CliOf(beside) : null;

    public int PortOffset { get; } = options.Number("port-offset", 0, 50_000);

    /// <summary>Finds kv beside the node's program, or in its own folder of the same build.</summary>
    public static string CliOf(string app) =>
        new[] { app, $"{app}/../../KvStore.Cli/release" }.Select(folder => Path.GetFullPath($"{folder}/KvStore.Cli.dll"))
            .FirstOrDefault(File.Exists)
        ?? throw new UsageException($"{app} lacks KvStore.Cli.dll. Name a build's artifacts/app.");
}
