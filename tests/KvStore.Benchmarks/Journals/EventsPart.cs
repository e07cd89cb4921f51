using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Journals;

/// <summary>Compares the appends of embedded nodes with PostgreSQL's, in alternating rounds.</summary>
internal static class EventsPart
{
    private const string Heading = "Embedded nodes with the default shard allocation, beside PostgreSQL";

    public static void Print(Testbed testbed)
    {
        if (PeerPrograms.Find("postgres") is null)
        {
            Report.NotRun(Heading, "postgres", "postgresql");
            return;
        }
        var plan = testbed.Plan;
        using var server = new PostgresServer(5432 + plan.PortOffset);
        using var sql = WorkerProcess.On(server);
        var nodes = WorkerProcess.Embedded("balanced", testbed.Folder, plan.PortOffset);
        try
        {
            foreach (var worker in nodes.Append(sql)) worker.Read();
            WarmUp(Testbed.ThisBuild, nodes, 3 * plan.WarmUp);
            WarmUp("PostgreSQL", [sql], 3 * plan.WarmUp);
            var pair = Rounds.Alternate(plan.Rounds, () => Measure(nodes[0]), () => Measure(sql));
            Report.ComparisonHead(Heading, Testbed.ThisBuild, "PostgreSQL");
            Report.Compare($"untagged events of {JournalWorker.Actors} actors", Figure.Rate, pair);
        }
        finally
        {
            nodes.ForEach(worker => worker.Dispose());
        }

        Sample Measure(WorkerProcess worker) => new Subject("", plan, [], [], [])
            .Measure(() => new LoadResult((long)worker.Ask($"untagged {plan.Seconds}")[0], Seconds: 1, P99: double.NaN));
    }

    private static void WarmUp(string name, List<WorkerProcess> workers, int maxSeconds) => JitWarmUp.Run(name, maxSeconds, () =>
    {
        var before = workers.Sum(worker => worker.Ask("jit")[0]);
        workers[0].Ask($"untagged {JitWarmUp.TurnSeconds}");
        return workers.Sum(worker => worker.Ask("jit")[0]) - before;
    });
}
