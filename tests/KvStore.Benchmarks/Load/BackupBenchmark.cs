using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace KvStore.Benchmarks.Load;

/// <summary>
/// `./kv bench backup`: measures the time and size of backups of a temporary cluster, next to `cp -r` of the data directories.
/// Each time covers a whole process. A backup is durable when it ends and a copy is not, so the copy is also timed with a sync.
/// </summary>
internal sealed class BackupBenchmark(Options options)
{
    private static readonly Options.Option[] Known =
    [
        new("keys", "N", "1000000", "how many keys there are"),
        new("value-size", "BYTES", "100", "bytes of a value"),
        new("changed", "PERCENT", "1", "how many of them are written again before each later backup"),
        new("nodes", "N", "3", "of the cluster"),
        new("port-offset", "N", "500", "added to its ports"),
        new("dir", "DIR", Path.GetTempPath(), "where data and copies are put, and removed at the end"),
        new("json", null, "", "one JSON object on stdout instead of the table"),
    ];

    private readonly int _keys = options.Number("keys", 100, 100_000_000);
    private readonly int _valueBytes = options.Number("value-size", 1, 1024 * 1024);
    private readonly int _changed = options.Number("changed", 1, 100);
    private readonly int[] _nodes = [.. Enumerable.Range(1, options.Number("nodes", 1, 9))];
    private readonly int _offset = options.Number("port-offset", 0, 50_000);
    private readonly string _directory = Path.Combine(options.Text("dir"), $"kv-bench-{Guid.NewGuid():N}");

    private string Folder => $"{_directory}/backups";

    internal static int Run(string[] arguments)
    {
        if (Options.Parse("backup", Known, arguments, out var exitCode) is not { } options)
            return exitCode;
        try
        {
            if (!File.Exists(Programs.Cli)) throw new UsageException("kv is not built: ./kv --version builds it.");
            var benchmark = new BackupBenchmark(options);
            benchmark.Print(benchmark.Measure(), options.Flag("json"));
            return 0;
        }
        catch (UsageException cause)
        {
            Console.Error.WriteLine($"{cause.Message} Nothing was run.");
            return 2;
        }
        catch (Exception cause) when (cause is IOException or SocketException or TimeoutException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"The run ended early: {cause.Message}");
            return 1;
        }
    }

    private List<Figure> Measure()
    {
        Directory.CreateDirectory(_directory);
        try
        {
            using var cluster = new RealCluster(_nodes.Length, _offset, _directory).Create().GetAwaiter().GetResult();
            var figures = Backups(cluster);
            cluster.Down().GetAwaiter().GetResult();
            figures.Add(Kv("kv verify of all three", "bytes", "verify", Folder));
            // The nodes are stopped, because a running node creates and deletes files during cp.
            var copy = Directory.CreateDirectory($"{_directory}/copy");
            Programs.Execute("sync", "-f", _directory);
            var copying = _nodes.Sum(
                node => Programs.Execute("cp", "-r", cluster.DataOf(node), $"{copy.FullName}/{node}").Seconds);
            var syncing = Programs.Execute("sync", "-f", _directory).Seconds;
            var bytes = copy.GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
            return
            [
                .. figures, new("cp -r of the stopped nodes", copying, bytes), new("cp -r and sync", copying + syncing, bytes),
            ];
        }
        finally
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private List<Figure> Backups(RealCluster cluster)
    {
        var some = _keys / 100 * _changed;
        return
        [
            After(cluster, _keys, "full backup"), After(cluster, some, "second backup"),
            After(cluster, some, "third backup, --quick", "--quick"),
        ];
    }

    private Figure After(RealCluster cluster, int written, string what, params string[] more)
    {
        var endpoints = string.Join(',', cluster.Endpoints);
        var load = Options.Parse(
            "cluster", ClusterPlan.Known, ["--endpoints", endpoints, "--keys", $"{written}", "--value-size", $"{_valueBytes}"],
            out _);
        ClusterRun.Load(ClusterPlan.From(load!)).GetAwaiter().GetResult();
        return Kv(what, "copied_bytes", ["backup", Folder, "--strict", "--data", cluster.Folder, .. more]);
    }

    private void Print(List<Figure> figures, bool asJson)
    {
        var machine = MachineFacts.Collect();
        if (asJson)
        {
            var chosen = new { keys = _keys, valueBytes = _valueBytes, changedPercent = _changed, nodes = _nodes.Length };
            Console.WriteLine(JsonSerializer.Serialize(
                new { benchmark = "backup", machine, options = chosen, results = figures }, JsonSerializerOptions.Web));
            return;
        }
        Console.WriteLine(
            $"{_keys:n0} keys of 16 B, values of {_valueBytes} B, {_changed} % written again before each later backup; "
            + $"{machine["cpu"]}, {machine["processors"]} processors, {_nodes.Length} nodes and kv on the same machine\n\n"
            + $"{"",-28} {"seconds",8} {"bytes",15}");
        foreach (var figure in figures) Console.WriteLine($"{figure.What,-28} {figure.Seconds,8:0.00} {figure.Bytes,15:n0}");
    }

    private static Figure Kv(string what, string bytesField, params string[] arguments)
    {
        var (output, seconds) = Programs.Execute("dotnet", [Programs.Cli, .. arguments, "--json"]);
        return new Figure(what, seconds, (long)JsonNode.Parse(output)![bytesField]!);
    }

    private sealed record Figure(string What, double Seconds, long Bytes);
}
