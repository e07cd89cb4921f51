namespace KvStore.Benchmarks.Requests;

/// <summary>Compares GET and SET on three nodes of this build with three nodes of the last release.</summary>
internal static class ReleasePart
{
    private static readonly (Workload Load, Target Rate, Target? P99)[] Cases =
    [
        (Workload.Concurrent, Target.RatioAtLeast(2.5), Target.RatioAtMost(0.5)),
        (Workload.Pipelined, Target.RatioAtLeast(3), null),
        (Workload.Sequential, Target.RatioAtLeast(1.5), null),
    ];

    private static readonly Target Garbage = Target.AtMost(6, "KB");

    public static void Print(Testbed testbed)
    {
        var (plan, own) = (testbed.Plan, testbed.SharedCluster());
        using var cluster = testbed.StartCluster(plan.Beside ?? LastRelease.App, 3);
        var other = testbed.Warm(LastRelease.Name, cluster);
        Report.ComparisonHead($"`GET` and `SET` on three nodes, beside release {other.Name}", own.Name, other.Name);
        foreach (var (load, rate, p99) in Cases)
        {
            foreach (var mix in load.BothMixes())
            {
                var pair = Rounds.Alternate(plan.Rounds, () => own.Measure(mix), () => other.Measure(mix));
                Report.Compare(mix.Title, Figure.Rate, pair, rate);
                Report.Compare("", Figure.P99, pair, p99);
                Report.Compare("", Figure.Cpu, pair);
                Report.Compare("", Figure.Garbage, pair, Garbage);
            }
        }
        Report.Errors(own, other);
    }
}
