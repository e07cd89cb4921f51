namespace KvStore.Benchmarks.Bulk;

/// <summary>Measures one build. Each way of loading the keys gets a new cluster, which the other parts then use.</summary>
internal sealed class BulkRun(BulkPlan plan, string cli, string directory, IReadOnlyList<string> parts)
{
    public const string CommandsFile = "keys.resp", RdbFile = "keys.rdb";

    private readonly List<Timing> _timings = [];
    private readonly string _backup = Path.Combine(directory, Path.GetRandomFileName());

    public List<Timing> Measure()
    {
        var imports = parts.Contains("import") || (!parts.Contains("pipe") && parts.Count > 0);
        // A cluster is joined only once, so the latency is measured on the last one.
        var restores = parts.Contains("restore")
            || (parts.Contains("latency") && parts.Contains("join") && !(imports && parts.Contains("pipe")));
        var loads = new List<Action<RealCluster>>();
        if (imports)
            loads.Add(cluster => Add("`kv import`", cluster.TimeKv("import", $"{directory}/{RdbFile}").Seconds));
        if (parts.Contains("pipe")) loads.Add(Pipe);
        if (restores) loads.Add(cluster => Add("`kv restore`", cluster.TimeKv("restore", _backup).Seconds));
        foreach (var (index, load) in loads.Index())
        {
            using var cluster = new RealCluster(3, plan.PortOffset, directory)
            {
                Command = ["dotnet", cli],
                Variables = ["KV_STORE__LIMITS__MEMORY_BYTES=512 MiB"],
            }.Create().GetAwaiter().GetResult();
            load(cluster);
            if (index == 0 && parts.Contains("scan")) Scan(cluster);
            if (index == 0 && restores) cluster.TimeKv("backup", _backup, "--quick");
            if (index == 0 && parts.Contains("join")) Add("a join", Join(cluster)());
            if (index == loads.Count - 1 && parts.Contains("latency")) MoveLatency.Measure(plan, cluster, Join(cluster));
            CheckCount("DBSIZE", RedisCli(cluster, "DBSIZE").Output);
        }
        return _timings;
    }

    /// <summary>Starts a fourth node. Returns the function that moves its partitions to it, and returns the seconds.</summary>
    private static Func<double> Join(RealCluster cluster)
    {
        cluster.TimeKv("join");
        cluster.TimeKv("plan");
        ProcessorLoad.AwaitIdle();
        return () => cluster.TimeKv("commit", "--wait").Seconds;
    }

    private void Pipe(RealCluster cluster)
    {
        // Refused writes are reported, and do not end the run.
        var (output, seconds) = RedisCli(cluster, $"--pipe < \"$0/{CommandsFile}\" 2>&1 | tail -1");
        if (output != $"errors: 0, replies: {plan.Keys}") Console.WriteLine($"**--pipe** to {cli}: {output}");
        Add("`redis-cli --pipe`", seconds);
    }

    private void Scan(RealCluster cluster)
    {
        ProcessorLoad.AwaitIdle();
        var (listed, seconds) = RedisCli(cluster, "--scan | wc -l");
        CheckCount("--scan", listed);
        Add("`redis-cli --scan`", seconds, target: 5);
        Add("`KEYS` without a match", RedisCli(cluster, "-e KEYS 'absent:*'").Seconds, target: 5);
        Add("`KEYS` without a match or a prefix", RedisCli(cluster, "-e KEYS '*:absent'").Seconds, target: 5);
    }

    private (string Output, double Seconds) RedisCli(RealCluster cluster, string rest) =>
        Programs.Execute("sh", "-c", $"redis-cli -h 127.0.0.1 -p {cluster.RespPort(1)} {rest}", directory);

    private void CheckCount(string source, string count)
    {
        if (count != $"{plan.Keys}") Console.WriteLine($"**Wrong number of keys** from {source} of {cli}: {count}");
    }

    private void Add(string name, double seconds, int target = 3)
    {
        Console.Error.WriteLine($"{DateTime.Now:T} {name}: {seconds:F1} s");
        _timings.Add(new Timing(name, seconds, target));
    }

    /// <param name="Target">How many times as fast as the last release it should be.</param>
    internal sealed record Timing(string Name, double Seconds, int Target);
}
