using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using KvStore.Benchmarks.Load;

namespace KvStore.Benchmarks.Capacity;

/// <summary>Three nodes of kv up with a memory budget. They are stopped when it is disposed of, or the process exits.</summary>
internal sealed partial class CapacityCluster : IDisposable
{
    private const int Nodes = 3;
    private const double Mebibyte = 1 << 20;

    private readonly CapacityPlan _plan;
    private readonly string _directory;

    public CapacityCluster(CapacityPlan plan, string parentDirectory)
    {
        (_plan, _directory) = (plan, Path.Combine(parentDirectory, "cluster"));
        Endpoints = [.. Enumerable.Range(1, Nodes).Select(n => new IPEndPoint(IPAddress.Loopback, 6379 + plan.PortOffset + n))];
        AppDomain.CurrentDomain.ProcessExit += Stop;
        Kv("up", "--detach", "--nodes", $"{Nodes}", "--port-offset", $"{plan.PortOffset}");
    }

    public IReadOnlyList<IPEndPoint> Endpoints { get; }

    /// <summary>The size of the tables of the first three nodes together, in MiB.</summary>
    public double TableSize => Tables().Sum(LengthOf) / Mebibyte;

    /// <summary>The size of their data directories, with the commit logs and the reserves, in MiB.</summary>
    public double DiskSize => Files("*").Sum(LengthOf) / Mebibyte;

    /// <summary>The largest resident memory of a node since its start, in MiB.</summary>
    public double PeakMemory => Enumerable.Range(1, Nodes).Max(node => Status(node, "VmHWM"));

    /// <summary>The largest resident memory of a node now, in MiB.</summary>
    public double Memory => Enumerable.Range(1, Nodes).Max(node => Status(node, "VmRSS"));

    public IEnumerable<FileInfo> Tables() => Files("*.sst");

    public (string Output, double Seconds) Kv(params string[] arguments) => ChildProcess.Execute(
        "env",
        [
            $"KV_STORE__LIMITS__MEMORY_BYTES={_plan.MemoryMiB} MiB", $"KV_STORE__CLUSTER__PLACEMENT={_plan.Placement}",
            "dotnet", Path.Combine(_plan.App, "KvStore.Cli.dll"),
            .. arguments, "--data", _directory,
        ]);

    /// <summary>Makes a backup, and returns the MiB that it copied.</summary>
    public double Backup() =>
        (long)JsonNode.Parse(Kv("backup", $"{_directory}/backups", "--strict", "--quick", "--json").Output)!["copied_bytes"]!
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
        using var client = new TcpClient { NoDelay = true };
        client.Connect(Endpoints[0]);
        using var reply = new StreamReader(client.GetStream(), Encoding.ASCII);
        var clock = Stopwatch.StartNew();
        client.GetStream().Write(Encoding.ASCII.GetBytes($"SCAN {cursor} COUNT 100\r\n"));
        if (reply.ReadLine() is var first && first != "*2") throw new IOException($"SCAN: {first}");
        (_, cursor) = (reply.ReadLine(), reply.ReadLine()!);
        var names = int.Parse(reply.ReadLine()![1..], CultureInfo.InvariantCulture);
        for (var line = 0; line < 2 * names; line++) reply.ReadLine();
        return clock.Elapsed.TotalMilliseconds;
    }

    /// <summary>Compares the first node's replicas with all others, and returns the seconds until they are found equal.</summary>
    public double Repair()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{8080 + _plan.PortOffset}") };
        var clock = Stopwatch.StartNew();
        Ask(HttpMethod.Post, "/v1/repair");
        while (Ask(HttpMethod.Get, "/v1/anti-entropy") is var status && (int)status["equal"]! < (int)status["pairs"]!)
            Thread.Sleep(clock.Elapsed < TimeSpan.FromMinutes(10) ? 20 : throw new IOException($"Anti-entropy: {status}"));
        return clock.Elapsed.TotalSeconds;

        JsonNode Ask(HttpMethod method, string path)
        {
            using var request = new HttpRequestMessage(method, path);
            using var response = http.Send(request).EnsureSuccessStatusCode();
            return JsonNode.Parse(response.Content.ReadAsStream())!;
        }
    }

    /// <summary>Kills the last nodes, and returns the seconds until they have restarted and one has answered a read.</summary>
    public double KillAndRestart(int nodes)
    {
        foreach (var id in Enumerable.Range(Nodes - nodes + 1, nodes).Select(ProcessIdOf).ToList())
        {
            using var process = Process.GetProcessById(id);
            process.Kill();
            process.WaitForExit();
        }
        var clock = Stopwatch.StartNew();
        Kv("up", "--detach");
        var (reply, _) = Call("GET", Sessions.Key(0));
        return reply.StartsWith('{') ? clock.Elapsed.TotalSeconds : throw new IOException($"A read after the restart: {reply}");
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= Stop;
        Stop(this, EventArgs.Empty);
        foreach (var node in Enumerable.Range(1, Nodes))
        {
            var errors = File.ReadLines($"{_directory}/{node}/log")
                .Where(line => line.StartsWith("[ERROR]", StringComparison.Ordinal));
            foreach (var error in errors.Take(3)) Console.Error.WriteLine($"node {node}: {error}");
        }
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>A file that a compaction has deleted meanwhile counts as empty.</summary>
    private static long LengthOf(FileInfo file) => file.Exists ? file.Length : 0;

    [GeneratedRegex(@"process_id:(\d+)")]
    private static partial Regex ProcessIdLine();

    private IEnumerable<FileInfo> Files(string pattern) =>
        Enumerable.Range(1, Nodes).SelectMany(node => new DirectoryInfo($"{_directory}/{node}/data").GetFiles(pattern));

    private int ProcessIdOf(int node)
    {
        using var connection = new RespConnection(Endpoints[node - 1]);
        var info = Encoding.ASCII.GetString(connection.Call("INFO", "server").Value.Span);
        return int.Parse(ProcessIdLine().Match(info).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    private double Status(int node, string field) => long.Parse(
        File.ReadLines($"/proc/{ProcessIdOf(node)}/status").First(line => line.StartsWith(field, StringComparison.Ordinal))
            .Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture) / 1024.0;

    private void Stop(object? sender, EventArgs arguments) => Kv("down");
}
