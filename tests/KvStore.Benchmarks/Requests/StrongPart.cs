using System.Diagnostics;
using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares a strong bucket with an available one, with etcd and with the last release, on three nodes each.</summary>
internal static class StrongPart
{
    private const string Bucket = StrongKeysBucket.Name;
    private const int IdleSeconds = 20;

    private static readonly Workload[] Loads = [Workload.Concurrent, Workload.Sequential];
    private static readonly Workload HotCounter = Strong(Workload.Concurrent.Only(CommandTemplate.IncrementOne));

    public static void Print(Testbed testbed)
    {
        using var cluster = testbed.StartCluster(testbed.Plan.App, 3);
        var own = Warm(testbed, Testbed.ThisBuild, cluster);
        own.WriteEachKey(CommandTemplate.Set);
        own.WarmUp([.. Loads, .. Loads.Select(Strong), HotCounter], testbed.Plan.WarmUp);
        BesideAvailable(testbed.Plan, own);
        BesideEtcd(testbed, own);
        var counter = Rounds.Alternate(testbed.Plan.Rounds, () => own.Measure(HotCounter))[0];
        Console.WriteLine($"\n`INCR` of one key from 64 connections: {Figure.Rate.MedianText(counter)} ops/s.");
        Report.Errors(own);
        LargeHash(testbed.Plan, own, cluster);
        Failover(cluster);
    }

    public static Workload Strong(Workload load) => load with { Bucket = Bucket };

    public static Subject Warm(Testbed testbed, string name, NodeGroup cluster)
    {
        Testbed.WaitUntilServing(cluster);
        StrongKeysBucket.CreateIn(cluster);
        var subject = Subject.Of(name, testbed.Plan, cluster);
        subject.WriteEachKey(CommandTemplate.Set, Bucket);
        return subject;
    }

    private static void BesideAvailable(RequestsPlan plan, Subject own)
    {
        Report.ComparisonHead("`GET` and `SET` in a strong bucket, beside the default bucket", "strong", "available");
        foreach (var load in Loads)
        {
            var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(Strong(load)), () => own.Measure(load));
            Report.Compare(load.Title, Figure.Rate, pair);
            Report.Compare("", Figure.P99, pair);
            Report.Compare("", Figure.Cpu, pair);
        }
        Report.Errors(own);
    }

    private static void BesideEtcd(Testbed testbed, Subject own)
    {
        const string Heading = "`GET` and `SET` in a strong bucket, beside etcd";
        if (PeerPrograms.Find("etcd") is not { } program)
        {
            Report.NotRun(Heading, "etcd", "etcd");
            return;
        }
        var plan = testbed.Plan;
        using var members = testbed.StartEtcd(program);
        var etcd = new Subject($"etcd {PeerPrograms.VersionOf(program)}", plan, [], members.ProcessIds, []);
        LoadResult Run(Workload load, int seconds) =>
            members.RunFor(load, plan.Keys, seconds, count => etcd.CountErrors("failed", count));
        members.Fill(plan.Keys);
        Run(Workload.Concurrent, plan.PeerWarmUp);
        Report.ComparisonHead(Heading, own.Name, etcd.Name);
        foreach (var load in Loads)
        {
            var pair = Rounds.Alternate(
                plan.Rounds, () => own.Measure(Strong(load)), () => etcd.Measure(() => Run(load, plan.Seconds)));
            Report.Compare(load.Title, Figure.Rate, pair);
            Report.Compare("", Figure.Cpu, pair);
            Report.Compare("", Figure.LoadCpu, pair);
        }
        Report.Errors(own, etcd);
    }

    public static void PrintBesideRelease(Testbed testbed)
    {
        var plan = testbed.Plan;
        using var ownCluster = testbed.StartCluster(plan.App, 3);
        var own = Warm(testbed, Testbed.ThisBuild, ownCluster);
        using var cluster = testbed.StartSecondCluster(plan.Beside ?? LastRelease.App);
        var other = Warm(testbed, LastRelease.Name, cluster);
        Workload[] loads = [HotCounter, .. Loads.Select(Strong)];
        own.WarmUp(loads, plan.WarmUp);
        other.WarmUp(loads, plan.WarmUp);
        Report.ComparisonHead($"A strong bucket, beside release {other.Name}", own.Name, other.Name);
        foreach (var load in loads)
        {
            var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(load), () => other.Measure(load));
            if (load == HotCounter)
                Report.Compare("`INCR` of one key, 64 connections", Figure.Rate, pair);
            else Report.Compare(load.Title, Figure.Rate, pair);
        }
        // The JIT compiler and compactions continue for a while after the load.
        Thread.Sleep(1000 * IdleSeconds);
        var idle = Task.WhenAll(new[] { ownCluster, cluster }.Select(one => Task.Run(() => IdlePercent(one)))).Result;
        Report.Row($"idle for {IdleSeconds} s", "% of one core", $"{idle[0]:N1}", $"{idle[1]:N1}", $"{idle[0] / idle[1]:F2}");
        Report.Errors(own, other);
    }

    private static double IdlePercent(NodeGroup cluster) => 100.0 / IdleSeconds
        * Usage.During(() => Thread.Sleep(1000 * IdleSeconds), [.. cluster.Nodes.Select(node => node.Pid)], [])
            .Total(Usage.CpuSeconds);

    private static void LargeHash(RequestsPlan plan, Subject own, NodeGroup cluster)
    {
        const int FieldsPerCommand = 100;
        using var connection = Connect(cluster.Nodes[0]);
        int[] sizes = [1_000_000, 100];
        foreach (var (size, first) in sizes.SelectMany(
            size => Enumerable.Range(0, size / FieldsPerCommand), (size, i) => (size, i * FieldsPerCommand)))
        {
            var fields = Enumerable.Range(first, FieldsPerCommand).SelectMany(field => (string[])[$"{field:D8}", "1000000"]);
            if (connection.Call(["HSET", $"hash:{size}", .. fields]).Error is { } error)
                throw new IOException($"HSET failed: {error}");
        }
        Report.ComparisonHead("One field of a hash in a strong bucket", "1,000,000 fields", "100 fields");
        foreach (var load in Loads)
        {
            Workload[] both =
                [.. sizes.Select(size => Strong(load.Only(CommandTemplate.SetField($"hash:{size}"))) with { Keys = size })];
            own.WarmUp(both, plan.PeerWarmUp);
            var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(both[0]), () => own.Measure(both[1]));
            Report.Compare($"`HSET`, {load.Connections} at a time", Figure.Rate, pair);
            Report.Compare("", Figure.Cpu, pair);
        }
        Report.Errors(own);
    }

    /// <summary>The client is at a healthy node, and sends one increment at a time to keys of all partitions.</summary>
    private static void Failover(NodeGroup cluster)
    {
        Report.Heading("The slowest `INCR` in a strong bucket while a node that leads a third of the partitions fails");
        Report.Row("the node", "ms", "errors");
        Console.WriteLine("|---|---:|---:|");
        using var connection = Connect(cluster.Nodes[0]);
        foreach (var (title, victim, signal) in new[] { ("freezes", 1, Posix.SigStop), ("is killed", 2, Posix.SigKill) })
        {
            Increment(connection, seconds: 10);
            cluster.Nodes[victim].Signal(signal);
            var (slowest, errors) = Increment(connection, seconds: 8);
            cluster.Nodes[1].Signal(Posix.SigCont);
            Report.Row(title, $"{slowest:N0}", $"{errors}");
        }
    }

    private static (double SlowestMilliseconds, int Errors) Increment(RespConnection connection, int seconds)
    {
        var clock = Stopwatch.StartNew();
        var slowest = 0.0;
        var errors = 0;
        for (var i = 0; clock.Elapsed.TotalSeconds < seconds; i++)
        {
            var sent = clock.Elapsed;
            errors += connection.Call("INCR", $"count:{i % 2000}").Error is null ? 0 : 1;
            slowest = Math.Max(slowest, (clock.Elapsed - sent).TotalMilliseconds);
        }
        return (slowest, errors);
    }

    private static RespConnection Connect(RealNode node)
    {
        var connection = new RespConnection(node.Ports.RespEndpoint) { ReplyWithin = TimeSpan.FromSeconds(30) };
        connection.Require("KV.USE", Bucket);
        return connection;
    }
}
