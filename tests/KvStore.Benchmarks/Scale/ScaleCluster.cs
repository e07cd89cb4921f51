using System.Diagnostics;
using System.Net;
using System.Text;
using KvStore.Benchmarks.Capacity;

namespace KvStore.Benchmarks.Scale;

/// <summary>Three nodes of kv up that start from a backup. Disposing of it kills them, and removes their files.</summary>
internal sealed class ScaleCluster(ScalePlan plan, string directory) : IDisposable
{
    public const int Nodes = 3;

    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);

    /// <summary>Without hints, the writes that a stopped node misses are left to anti-entropy.</summary>
    private readonly RealCluster _cluster = new(Nodes, plan.PortOffset, directory)
    {
        Command = ["dotnet", plan.Cli],
        Variables =
        [
            $"KV_STORE__LIMITS__MEMORY_BYTES={plan.MemoryMiB} MiB", $"KV_STORE__CLUSTER__PLACEMENT={plan.Placement}",
            .. plan.Parts.Contains("repair") ? ["KV_STORE__HINTS__MAX_HINTS=0"] : Array.Empty<string>(),
            .. plan.Parts.Contains("reap") ? ["KV_STORE__ANTI_ENTROPY__REAP_INTERVAL=5s"] : Array.Empty<string>(),
        ],
    };

    private double _peakOfKilled;

    public IReadOnlyList<IPEndPoint> Endpoints => _cluster.Endpoints;

    /// <summary>The largest resident memory that a node has had, in MiB.</summary>
    public double PeakMemory => Math.Max(_peakOfKilled, Pids.Max(pid => ProcessFile.MemoryOf(pid, "VmHWM")));

    /// <summary>After <see cref="EvictTables"/>, this is what the nodes have read of their tables.</summary>
    public long CachedTableBytes => ColdFiles.CachedBytesOf(Tables);

    /// <summary>A table that is deleted meanwhile counts as empty.</summary>
    public long TableBytes => Tables.Sum(table => table.Exists ? table.Length : 0);

    public RealCluster Processes => _cluster;

    private IEnumerable<int> Pids => Enumerable.Range(1, Nodes).Select(_cluster.Pid);

    private IEnumerable<FileInfo> Tables =>
        Enumerable.Range(1, Nodes).SelectMany(node => new DirectoryInfo(_cluster.DataOf(node)).GetFiles("*.sst"));

    /// <summary>Makes a folder of backups whose newest one has the keys of a file. Returns the seconds of the import.</summary>
    public static double Import(ScalePlan plan, string directory, string file, string backups)
    {
        using (var empty = new ScaleCluster(plan, directory))
        {
            empty.StartEmpty();
            empty.Kv("backup", backups, "--strict");
        }
        ColdFiles.Evict(file);
        return Programs.Execute("dotnet", plan.Cli, "import", file, "--into-backup", backups).Seconds;
    }

    /// <summary>Returns the seconds that a command takes.</summary>
    public double Kv(params string[] arguments) => _cluster.TimeKv(arguments).Seconds;

    public void StartEmpty() => Kv("up", "--nodes", $"{Nodes}", "--port-offset", $"{plan.PortOffset}", "--detach");

    public void StartFrom(string backups) =>
        Kv("up", "--detach", "--restore", backups, "--yes", "--quick", "--port-offset", $"{plan.PortOffset}");

    /// <summary>Starts the nodes, and returns the seconds until each has served a read.</summary>
    public double Restore(string backups)
    {
        ColdFiles.Evict(backups);
        return TimeStart(() => StartFrom(backups));
    }

    /// <summary>Starts the nodes that are down, and returns the seconds until each has served a read.</summary>
    public double Restart() => TimeStart(() => Kv("up", "--detach"));

    public void Kill(int node)
    {
        _peakOfKilled = PeakMemory;
        _cluster.Kill(node).GetAwaiter().GetResult();
    }

    public void EvictTables()
    {
        Programs.Execute("sync", "-f", directory);
        PageCache.Evict(Tables);
    }

    /// <summary>Times a copy of a node's tables. Hard links keep them while the node compacts.</summary>
    public (long Bytes, double Seconds) TimeCopyOfTables(int node)
    {
        var links = Directory.CreateDirectory(Path.Combine(directory, "tables")).FullName;
        Programs.Execute(
            "find", _cluster.DataOf(node), "-maxdepth", "1", "-name", "*.sst", "-exec", "sh", "-c",
            "for table; do ln \"$table\" \"$0\" || test ! -e \"$table\" || exit; done", links, "{}", "+");
        var bytes = ColdFiles.BytesOf(links);
        var seconds = ColdFiles.TimeCopy(links);
        ColdFiles.Remove(links);
        return (bytes, seconds);
    }

    /// <summary>Runs a command whose reply is not an array, and returns the reply.</summary>
    public string Call(int node, params string[] command)
    {
        using var connection = new RespConnection(Endpoints[node - 1]);
        var answer = connection.Call(command);
        return answer.Error is { } error
            ? throw new IOException($"{command[0]}: {error}")
            : Encoding.ASCII.GetString(answer.Value.Span);
    }

    /// <summary>Has a node compare each partition with each peer, and waits until every exchange has completed.</summary>
    public void Repair(int node)
    {
        _cluster.Api(node).Post("repair").GetAwaiter().GetResult();
        Await("anti-entropy", () => AntiEntropy(node, "equal", "differing") == AntiEntropy(node, "pairs"));
    }

    /// <summary>Returns the sum of some fields of a node's status of anti-entropy.</summary>
    public long AntiEntropy(int node, params string[] fields)
    {
        var status = _cluster.Api(node).Get("anti-entropy").GetAwaiter().GetResult();
        return fields.Sum(field => status.GetProperty(field).GetInt64());
    }

    public static void Await(string what, Func<bool> isDone)
    {
        var clock = Stopwatch.StartNew();
        while (!isDone())
        {
            if (clock.Elapsed > LongestWait) throw new TimeoutException($"An hour has not sufficed for {what}.");
            Thread.Sleep(100);
        }
    }

    public void Dispose()
    {
        foreach (var node in Enumerable.Range(1, Nodes).Where(node => Directory.Exists(_cluster.DataOf(node))))
        {
            var errors = _cluster.Log(node).Split('\n').Where(line => line.StartsWith("[ERROR]", StringComparison.Ordinal));
            foreach (var error in errors.Take(3)) Console.Error.WriteLine($"node {node}: {error}");
        }
        _cluster.Dispose();
    }

    private double TimeStart(Action start)
    {
        var clock = Stopwatch.StartNew();
        start();
        for (var node = 1; node <= Nodes; node++)
        {
            if (Call(node, "GET", KeyFile.KeyOf(node)).Length == 0) throw new IOException($"Node {node} does not find a key.");
        }
        return clock.Elapsed.TotalSeconds;
    }
}
