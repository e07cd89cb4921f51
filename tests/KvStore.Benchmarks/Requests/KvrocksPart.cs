namespace KvStore.Benchmarks.Requests;

/// <summary>Compares a bulk load into one node with one into Kvrocks. Neither syncs each write.</summary>
internal static class KvrocksPart
{
    private const string Heading = "One node with `sync = interval` beside Kvrocks at its defaults";

    public static void Print(Testbed testbed)
    {
        if (PeerPrograms.Find("kvrocks") is not { } program)
            Report.NotRun(Heading, "kvrocks", "kvrocks");
        else if ((PeerPrograms.Find("redis-cli") ?? PeerPrograms.Find("valkey-cli")) is not { } client)
            Report.NotRun(Heading, "redis-cli", "valkey-server");
        else
            Compare(testbed, program, PipeLoad.Create(client, testbed.Folder, testbed.Plan.Keys));
    }

    private static void Compare(Testbed testbed, string program, PipeLoad pipe)
    {
        var plan = testbed.Plan;
        using var cluster = testbed.StartCluster(plan.App, 1, "kv-store.storage.sync = interval");
        Testbed.WaitUntilServing(cluster);
        var own = Subject.Of(Testbed.ThisBuild, plan, cluster);
        pipe.WarmUp(own, plan.WarmUp);
        using var server = testbed.StartPeer(program, 1);
        var kvrocks = new Subject($"Kvrocks {PeerPrograms.VersionOf(program)}", plan, [server.Endpoint], [server.ProcessId], []);
        pipe.WarmUp(kvrocks, plan.PeerWarmUp);

        var pair = Rounds.Alternate(plan.Rounds, () => pipe.Measure(own), () => pipe.Measure(kvrocks));
        Report.ComparisonHead(Heading, own.Name, kvrocks.Name);
        Report.Compare($"`redis-cli --pipe`, one `SET` of each of {plan.Keys:N0} keys", Figure.Rate, pair);
        Report.Compare("", Figure.Cpu, pair);
        Report.Errors(own, kvrocks);
    }
}
