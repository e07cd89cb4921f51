using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Journals;

/// <summary>
/// Compares the appends of embedded nodes with PostgreSQL's, in alternating rounds. PostgreSQL serves one process, and also
/// three that share the actors as the embedded ones do.
/// </summary>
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
        using var sharedServer = new PostgresServer(5433 + plan.PortOffset);
        using var sql = WorkerProcess.On(server);
        var nodes = WorkerProcess.Embedded("balanced", testbed.Folder, plan.PortOffset);
        var shardedSql = WorkerProcess.ShardedOn(sharedServer, plan.PortOffset + WorkerProcess.Nodes);
        try
        {
            foreach (var worker in nodes.Concat(shardedSql).Append(sql)) worker.Read();
            WarmUp(Testbed.ThisBuild, nodes, 3 * plan.WarmUp);
            WarmUp("PostgreSQL", [sql], 3 * plan.WarmUp);
            WarmUp("PostgreSQL, sharded", shardedSql, 3 * plan.WarmUp);
            var before = CountsOf(nodes);
            var all = Rounds.Alternate(plan.Rounds, () => Measure(nodes), () => Measure([sql]), () => Measure(shardedSql));
            var after = CountsOf(nodes);
            var load = $"untagged events of {JournalWorker.Actors} actors";
            Report.ComparisonHead(Heading, Testbed.ThisBuild, "PostgreSQL");
            Report.Compare($"{load}, on PostgreSQL in one process", Figure.Rate, [all[0], all[1]]);
            Report.Compare($"{load}, on PostgreSQL in three processes", Figure.Rate, [all[0], all[2]]);
            PrintCosts(all[0], [.. after.Zip(before, (last, first) => last - first)]);
        }
        finally
        {
            foreach (var worker in nodes.Concat(shardedSql)) worker.Dispose();
        }

        Sample Measure(List<WorkerProcess> workers) =>
            new Subject("", plan, [], workers.ConvertAll(worker => worker.ProcessId), []).Measure(() =>
            {
                var rate = workers[0].Ask($"untagged {plan.Seconds}")[0];
                return new LoadResult((long)(rate * plan.Seconds), plan.Seconds, P99: double.NaN);
            });
    }

    private static double[] CountsOf(List<WorkerProcess> nodes) =>
        nodes.Select(node => node.Ask("counts")).Aggregate((sum, next) => [.. sum.Zip(next, (left, right) => left + right)]);

    private static void PrintCosts(Rounds rounds, double[] counts)
    {
        var hundreds = rounds.Samples.Sum(sample => sample.Load.Operations) / 100.0;
        Report.Heading("The cost of 100 events in the three embedding processes");
        Report.Row(["CPU ms", "context switches", .. WorkerCounts.All.Select(count => count.Title)]);
        Console.WriteLine($"|---:|---:|{string.Concat(Enumerable.Repeat("---:|", counts.Length))}");
        Report.Row(
        [
            $"{rounds.Median(sample => sample.CpuMicroseconds) / 10:F1}",
            $"{100 * rounds.Median(sample => sample.PerOperation(Usage.ContextSwitches)):F0}",
            .. counts.Select(count => $"{count / hundreds:F1}"),
        ]);
    }

    private static void WarmUp(string name, List<WorkerProcess> workers, int maxSeconds) => JitWarmUp.Run(name, maxSeconds, () =>
    {
        var before = workers.Sum(worker => worker.Ask("jit")[0]);
        workers[0].Ask($"untagged {JitWarmUp.TurnSeconds}");
        return workers.Sum(worker => worker.Ask("jit")[0]) - before;
    });
}
