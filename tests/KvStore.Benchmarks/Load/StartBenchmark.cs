using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json;

namespace KvStore.Benchmarks.Load;

/// <summary>
/// `./kv bench start`: how long three nodes take to start, and how soon they reach their warm rate. Builds are measured in
/// turn, and compared with the first.
/// </summary>
internal static class StartBenchmark
{
    private const int Nodes = 3;
    private const string RestartPrefix = "node:";

    private static readonly Options.Option[] Known =
    [
        new("kv", "LIST", "./kv", $"the kv commands to compare. {RestartPrefix}COMMAND restarts the nodes with kv node"),
        new("seconds", "S", "90", "length of the load. The warm rate is that of its last quarter"),
        new("connections", "N", "64", "of the load, which has 50 % reads"),
        new("rounds", "N", "1", "runs of each command"),
        new("starts", "N", "3", "starts that are timed in each run. The last one gets the load"),
        new("port-offset", "N", "500", "added to the ports of the nodes"),
        new("json", null, "", "one JSON object on stdout instead of the table"),
    ];

    internal static int Run(string[] arguments)
    {
        if (Options.Parse("start", Known, arguments, out var exitCode) is not { } options)
            return exitCode;
        try
        {
            Print(Measure(options), options.Flag("json"));
            return 0;
        }
        catch (UsageException cause)
        {
            Console.Error.WriteLine($"{cause.Message} Nothing was run.");
            return 2;
        }
        catch (Exception cause) when (cause is IOException or SocketException or TimeoutException or Win32Exception)
        {
            Console.Error.WriteLine($"The run ended early: {cause.Message}");
            return 1;
        }
    }

    private static List<StartResult> Measure(Options options)
    {
        var seconds = options.Number("seconds", StartResult.ColdSeconds, 3600);
        var connections = options.Number("connections", 1, 1000);
        var rounds = options.Number("rounds", 1, 100);
        var starts = options.Number("starts", 1, 100);
        var offset = options.Number("port-offset", 0, 50_000);
        var results = new List<StartResult>();
        foreach (var name in Enumerable.Repeat(options.Text("kv").Split(','), rounds).SelectMany(names => names))
        {
            Console.Error.WriteLine($"measuring {name}");
            var restarts = name.StartsWith(RestartPrefix, StringComparison.Ordinal);
            var kv = restarts ? name[RestartPrefix.Length..] : name;
            var times = new List<double>();
            // A checkout builds on its first call, which is not part of a start.
            Programs.Execute(kv, "--version");
            while (times.Count < starts)
            {
                using var cluster = new RealCluster(Nodes, offset) { Command = [kv] };
                var first = cluster.TimeKv("up", "--detach", "--port-offset", $"{offset}").Seconds;
                times.AddRange(restarts ? Restart(cluster, starts).GetAwaiter().GetResult() : [first]);
                if (times.Count < starts) continue;
                times.Sort();
                results.Add(new StartResult(name, times[starts / 2], CountedLoad.Run(cluster.Endpoints, connections, seconds)));
            }
        }
        return results;
    }

    /// <summary>Restarts the nodes with kv node, as a service manager does, and returns the seconds of each start.</summary>
    private static async Task<double[]> Restart(RealCluster cluster, int starts)
    {
        await cluster.Down();
        var nodes = Enumerable.Range(1, Nodes).Select(number => cluster.Add(number)).ToList();
        var times = new double[starts];
        for (var start = 0; start < starts; start++)
        {
            if (start > 0) await Task.WhenAll(nodes.Select(node => node.Stop()));
            var clock = Stopwatch.StartNew();
            foreach (var node in nodes) node.Run([.. cluster.Command, "node", "--config", $"{node.Folder}/node.conf"]);
            foreach (var node in nodes) await node.UntilReady();
            times[start] = clock.Elapsed.TotalSeconds;
        }
        return times;
    }

    private static void Print(List<StartResult> results, bool asJson)
    {
        var machine = MachineFacts.Collect();
        if (asJson)
        {
            Console.WriteLine(JsonSerializer.Serialize(new { benchmark = "start", machine, results }, JsonSerializerOptions.Web));
            return;
        }
        Console.WriteLine(
            $"{machine["cpu"]}, {machine["processors"]} processors, three nodes and the load on the same machine\n");
        Console.WriteLine(StartResult.TableHead);
        foreach (var result in results) Console.WriteLine(result.TableLine(reference: results[0]));
    }
}
