namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Compares three nodes with Valkey at a similar durability: three copies that sync each write, of which two have it before the
/// operation ends. Valkey's primary gets all requests.
/// </summary>
internal static class ValkeyPart
{
    private const string Heading = "Three nodes beside Valkey with `appendfsync always`, two replicas and `WAIT 1 0`";

    public static readonly string[] Settings =
        ["--appendonly", "yes", "--appendfsync", "always", "--save", "", "--repl-diskless-sync-delay", "0"];

    public static void Print(Testbed testbed) => Print(testbed, testbed.SharedCluster());

    public static void Print(Testbed testbed, Subject own)
    {
        if (PeerPrograms.Find("valkey-server") is not { } program)
        {
            Report.NotRun(Heading, "valkey-server", "valkey-server");
            return;
        }
        var plan = testbed.Plan;
        using var primary = testbed.StartPeer(program, 1, Settings);
        string[] replicaSettings = [.. Settings, "--replicaof", $"{primary.Endpoint.Address}", $"{primary.Endpoint.Port}"];
        using var second = testbed.StartPeer(program, 2, replicaSettings);
        using var third = testbed.StartPeer(program, 3, replicaSettings);
        primary.Until(ReachesBothReplicas, "Valkey's primary has two replicas").GetAwaiter().GetResult();

        int[] processIds = [primary.ProcessId, second.ProcessId, third.ProcessId];
        var valkey = new Subject($"Valkey {PeerPrograms.VersionOf(program)}", plan, [primary.Endpoint], processIds, []);
        valkey.WriteEachKey(CommandTemplate.Set);
        valkey.WarmUp([WithWait(Workload.Concurrent)], plan.PeerWarmUp);
        Report.ComparisonHead(Heading, own.Name, valkey.Name);
        foreach (var mix in Workload.Concurrent.BothMixes())
        {
            var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(mix), () => valkey.Measure(WithWait(mix)));
            Report.Compare(mix.Title, Figure.Rate, pair);
            Report.Compare("", Figure.P99, pair);
            Report.Compare("", Figure.Cpu, pair);
            Report.Compare("", Figure.LoadCpu, pair);
        }
        Report.Errors(own, valkey);
    }

    private static Workload WithWait(Workload load) => load with { Write = CommandTemplate.SetAndWait };

    private static bool ReachesBothReplicas(RespConnection primary) =>
        primary.Call("SET", "ready", "yes").Error is null && primary.Call("WAIT", "2", "1000").Value.Span.SequenceEqual("2"u8);
}
