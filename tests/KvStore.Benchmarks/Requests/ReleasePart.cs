namespace KvStore.Benchmarks.Requests;

/// <summary>Compares GET and SET on three nodes of this build with three nodes of the last release.</summary>
internal static class ReleasePart
{
    private static readonly Workload[] Loads = [Workload.Concurrent, Workload.Pipelined, Workload.Sequential];

    public static void Print(Testbed testbed)
    {
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
        using var cluster = testbed.StartCluster(plan.Beside ?? LastRelease.App, 3);
        var other = testbed.Warm(LastRelease.Name, cluster);
        Report.ComparisonHead($"`GET` and `SET` on three nodes, beside release {other.Name}", own.Name, other.Name);
        foreach (var load in Loads)
        {
            foreach (var mix in load.BothMixes())
            {
                var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(mix), () => other.Measure(mix));
                Report.Compare(mix.Title, Figure.Rate, pair);
                Report.Compare("", Figure.P99, pair);
                Report.Compare("", Figure.Cpu, pair);
                Report.Compare("", Figure.Garbage, pair);
            }
        }
        Report.Errors(own, other);
    }
}
