using KvStore.Benchmarks.Requests.Peers;

namespace KvStore.Benchmarks.Requests;

/// <summary>Runs the default tests of redis-benchmark against one of three nodes, beside the last release and Valkey.</summary>
internal static class RedisBenchmarkPart
{
    public static void Print(Testbed testbed)
    {
        if ((PeerPrograms.Find("redis-benchmark") ?? PeerPrograms.Find("valkey-benchmark")) is not { } program)
        {
            Report.NotRun("The default tests of redis-benchmark", "redis-benchmark", "valkey-server");
            return;
        }
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
        using var released = testbed.StartCluster(plan.Beside ?? LastRelease.App, 3);
        Testbed.WaitUntilServing(released);
        var other = Subject.Of(LastRelease.Name, plan, released);
        // The shared cluster holds these keys too.
        other.WriteEachKey(CommandTemplate.Set);
        List<Contender> contenders = [Contender.OfNodes(own), Contender.OfNodes(other)];
        foreach (var nodes in contenders) new RedisBenchmarkLoad(program, nodes.Subject).WarmUp(plan.Tests);
        using var valkey = PeerKind.Valkey.TryStart(testbed) as ValkeyPeer;
        if (valkey is not null) contenders.Add(valkey.NotWaiting());

        var results = Measure(plan, contenders.ConvertAll(contender => new RedisBenchmarkLoad(program, contender.Subject)));
        var table = new PeerTable(contenders, Figure.P99, Figure.Cpu, Figure.LoadCpu);
        table.PrintHead(
            $"`{Path.GetFileName(program)} -r {RedisBenchmarkLoad.KeyRange} -n {plan.Requests}` "
            + $"({PeerPrograms.VersionOf(program)}) against one server of three");
        foreach (var (test, all) in plan.Tests.Zip(results)) table.PrintRows(test.Title, all);
        table.PrintFoot();
        valkey?.ReportLostReplicas();
    }

    /// <summary>Returns the rounds of each test and system. A round runs all tests, since some empty what others fill.</summary>
    private static Rounds[][] Measure(RequestsPlan plan, List<RedisBenchmarkLoad> loads)
    {
        Rounds[][] results = [.. plan.Tests.Select(_ => loads.Select(_ => new Rounds()).ToArray())];
        for (var round = 1; round <= plan.Rounds; round++)
        {
            Console.Error.WriteLine($"redis-benchmark: round {round} of {plan.Rounds}");
            foreach (var load in loads) load.DeleteCollections();
            foreach (var (test, all) in plan.Tests.Zip(results)) Rounds.AddRound(all, i => loads[i].Measure(test, plan.Requests));
        }
        return results;
    }
}
