using System.Net;
using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Sweep;

/// <summary>`./kv bench sweep`: the processor time of every kind of operation, beside one Valkey.</summary>
internal static class SweepBenchmark
{
    public const string ChildCommand = "sweep-child";

    private const string Baseline = "Valkey", Available = "available", Strong = "strong";

    private static readonly string[] Targets = [Available, Strong, "table", "journal"];

    private static readonly Options.Option[] Known =
    [
        new("size", "N", "10000", "the usual number of keys, members, items and events. The second size is ten times that"),
        new("targets", "LIST", string.Join(',', Targets), "the kinds of data. The bucket 'available' always gives the SET"),
        new("cases", "LIST", "", "only the cases whose names contain one of these texts"),
        .. RequestsPlan.Known.Where(option => option.Name is "app" or "port-offset"),
    ];

    internal static int Run(string[] arguments) => Options.Run("sweep", Known, arguments, options =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (PeerPrograms.Find("valkey-server") is null)
            throw new UsageException("This benchmark needs valkey-server on the PATH.");
        foreach (var target in options.Text("targets").Split(',')) Options.OneOf("targets", target, Targets);
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => Options.Run("sweep", Known, arguments, options =>
    {
        Sandbox.FollowParent();
        var size = options.Number("size", 10_000, 1_000_000);
        var offset = options.Number("port-offset", 0, 50_000);
        var wanted = options.Text("targets").Split(',');
        var results = new SweepResults();
        Testbed.RequireFreePorts(nodes: 4, offset);
        MeasureValkey(results, NodePorts.Of(offset, 4).Resp, size);

        using var cluster = new NodeSetup(RequestsPlan.AppOf(options)) { ServesDynamoDb = true }.Start(3, directory, offset);
        Testbed.WaitUntilServing(cluster);
        cluster[1].Api.Put($"buckets/{Available}").GetAwaiter().GetResult();
        cluster[1].Api.Put($"buckets/{Strong}?policy=strong").GetAwaiter().GetResult();
        var meter = new CostMeter(cluster.Nodes.Select(node => node.Pid));
        foreach (var name in Targets.Where(name => name == Available || wanted.Contains(name)))
            results.Measure(new SweepTarget(name, each => CasesOf(cluster, name, each)), meter, size, options.Text("cases"));
        results.Print(Baseline, ordinaryTarget: Available);
        return 0;
    });

    private static void MeasureValkey(SweepResults results, int port, int size)
    {
        // A rewrite of the append-only file would run beside some cases and not others.
        string[] settings =
            ["--appendonly", "yes", "--appendfsync", "always", "--save", "", "--auto-aof-rewrite-percentage", "0"];
        using var server = RedisServer.Start(PeerPrograms.Find("valkey-server")!, port, settings).GetAwaiter().GetResult();
        using var connection = new RespConnection(server.Endpoint);
        var target = new SweepTarget(Baseline, each => new RedisCases(new RedisData(connection, each), connection).All());
        results.Measure(target, new CostMeter([server.ProcessId]), size, filter: "");
    }

    private static IEnumerable<SweepCase> CasesOf(NodeGroup cluster, string target, int size) => target switch
    {
        "table" => OfTable(cluster, size),
        "journal" => new JournalCases(cluster, size).All(),
        _ => OfBucket(cluster, target, size),
    };

    private static IEnumerable<SweepCase> OfTable(NodeGroup cluster, int size)
    {
        using var connection = new DynamoDbConnection(new IPEndPoint(IPAddress.Loopback, cluster[1].Ports.DynamoDb));
        foreach (var one in new TableCases(connection, size).All()) yield return one;
    }

    private static IEnumerable<SweepCase> OfBucket(NodeGroup cluster, string bucket, int size)
    {
        using var connection = new RespConnection(cluster[1].Ports.RespEndpoint);
        using var monitor = new RespConnection(cluster[1].Ports.RespEndpoint);
        using var client = DotnetLoad.Connect(cluster);
        using var http = new HttpClient();
        connection.Require("KV.USE", bucket);
        monitor.Require("KV.USE", bucket);
        var others = new ClientCases(cluster, client, http, bucket, size).All();
        foreach (var one in new RedisCases(new RedisData(connection, size), monitor).All(others)) yield return one;
    }
}
