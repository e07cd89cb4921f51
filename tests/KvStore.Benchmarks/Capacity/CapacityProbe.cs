using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace KvStore.Benchmarks.Capacity;

/// <summary>Starts three nodes of kv up with a memory budget, and measures their size and single operations.</summary>
internal sealed class CapacityProbe : IDisposable
{
    private const int Nodes = 3;
    private const double Mebibyte = 1 << 20;

    private readonly RealCluster _cluster;

    public CapacityProbe(CapacityPlan plan, string directory) => _cluster = new RealCluster(Nodes, plan.PortOffset, directory)
    {
        Command = ["dotnet", Path.Combine(plan.App, "KvStore.Cli.dll")],
        Variables = [$"KV_STORE__LIMITS__MEMORY_BYTES={plan.MemoryMiB} MiB", $"KV_STORE__CLUSTER__PLACEMENT={plan.Placement}"],
    }.Create().GetAwaiter().GetResult();

    public IReadOnlyList<IPEndPoint> Endpoints => _cluster.Endpoints;

    /// <summary>The size of the tables of the first three nodes together, in MiB.</summary>
    public double TableSize => Tables().Sum(LengthOf) / Mebibyte;

    /// <summary>The size of their data directories, with the commit logs and the reserves, in MiB.</summary>
    public double DiskSize => Files("*").Sum(LengthOf) / Mebibyte;

    /// <summary>The largest resident memory of a node since its start, in MiB.</summary>
    public double PeakMemory => Enumerable.Range(1, Nodes).Max(node => Status(node, "VmHWM"));

    /// <summary>The largest resident memory of a node now, in MiB.</summary>
    public double Memory => Enumerable.Range(1, Nodes).Max(node => Status(node, "VmRSS"));

    public IEnumerable<FileInfo> Tables() => Files("*.sst");

    public (string Output, double Seconds) Kv(params string[] arguments) => _cluster.TimeKv(arguments);

    /// <summary>Makes a backup, and returns the MiB that it copied.</summary>
    public double Backup() =>
        (long)JsonNode.Parse(Kv("backup", $"{_cluster.Folder}/backups", "--strict", "--quick", "--json").Output)!["copied_bytes"]!
        / Mebibyte;

    /// <summary>Runs a command whose reply is not an array on the last node, and returns the reply with its seconds.</summary>
    public (string Reply, double Seconds) Call(params string[] command)
    {
        using var connection = new RespConnection(Endpoints[^1]);
        var clock = Stopwatch.StartNew();
        var answer = connection.Call(command);
        return (answer.Error ?? Encoding.ASCII.GetString(answer.Value.Span), clock.Elapsed.TotalSeconds);
    }

    /// <summary>Returns the milliseconds that one page of SCAN takes, and advances the cursor.</summary>
    public double ScanPage(ref string cursor)
    {
        using var connection = new RespConnection(Endpoints[0]);
        var clock = Stopwatch.StartNew();
        var page = connection.Call("SCAN", cursor, "COUNT", "100");
        if (page.Error is { } error) throw new IOException($"SCAN: {error}");
        cursor = RedisReply.Of(page.Value.Span).Items[0].Text!;
        return clock.Elapsed.TotalMilliseconds;
    }

    /// <summary>Compares the first node's replicas with all others, and returns the seconds until they are found equal.</summary>
    public double Repair()
    {
        var api = _cluster.Api(1);
        var clock = Stopwatch.StartNew();
        api.Post("repair").GetAwaiter().GetResult();
        while (api.Get("anti-entropy").GetAwaiter().GetResult() is var status
            && status.GetProperty("equal").GetInt64() < status.GetProperty("pairs").GetInt64())
            Thread.Sleep(clock.Elapsed < TimeSpan.FromMinutes(10) ? 20 : throw new IOException($"Anti-entropy: {status}"));
        return clock.Elapsed.TotalSeconds;
    }

    /// <summary>Kills the last nodes, and returns the seconds until they have restarted and one has answered a read.</summary>
    public double KillAndRestart(int nodes)
    {
        Task.WhenAll(Enumerable.Range(Nodes - nodes + 1, nodes).Select(_cluster.Kill)).GetAwaiter().GetResult();
        var clock = Stopwatch.StartNew();
        Kv("up", "--detach");
        var (reply, _) = Call("GET", Sessions.Key(0));
        return reply.StartsWith('{') ? clock.Elapsed.TotalSeconds : throw new IOException($"A read after the restart: {reply}");
    }

    public void Dispose()
    {
        foreach (var node in Enumerable.Range(1, Nodes))
        {
            var errors = _cluster.Log(node).Split('\n').Where(line => line.StartsWith("[ERROR]", StringComparison.Ordinal));
            foreach (var error in errors.Take(3)) Console.Error.WriteLine($"node {node}: {error}");
        }
        _cluster.Dispose();
    }

    /// <summary>A file that a compaction has deleted meanwhile counts as empty.</summary>
    private static long LengthOf(FileInfo file) => file.Exists ? file.Length : 0;

    private IEnumerable<FileInfo> Files(string pattern) =>
        Enumerable.Range(1, Nodes).SelectMany(node => new DirectoryInfo(_cluster.DataOf(node)).GetFiles(pattern));

    private double Status(int node, string field) => ProcessFile.MemoryOf(_cluster.Pid(node), field);
}
