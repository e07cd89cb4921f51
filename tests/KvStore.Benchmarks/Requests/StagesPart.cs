namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Shows where the cost of an operation arises, from the nodes' counters for each stage. Counting has a cost of its own, so this
/// part has its own cluster.
/// </summary>
internal static class StagesPart
{
    private const string Setting = "kv-store.process.measure-stages = on";

    public static void Print(Testbed testbed)
    {
        using var cluster = testbed.StartCluster(testbed.Plan.App, 3, Setting);
        var own = testbed.Warm(Testbed.ThisBuild, cluster);
        Workload[] loads = [Workload.Concurrent, Workload.Pipelined];
        var all = Rounds.Alternate(testbed.Plan.Rounds, () => own.Measure(loads[0]), () => own.Measure(loads[1]));
        foreach (var (load, rounds) in loads.Zip(all)) PrintTable(load, rounds);
        Report.Errors(own);
    }

    private static void PrintTable(Workload load, Rounds rounds)
    {
        var stages = rounds.Samples.SelectMany(sample => sample.Usage.Stages).Distinct().Order(StringComparer.Ordinal).ToList();
        if (stages.Count == 0) throw new IOException($"The nodes reported no stages, although they have '{Setting}'.");
        Report.Heading($"Cost per operation, summed over three nodes ({load.Title}, {Figure.Rate.MedianText(rounds)} ops/s)");
        Report.Row("stage", "µs", "allocated bytes", "messages", "system calls", "context switches");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|");
        foreach (var stage in stages) StageRow(stage, stage);
        StageRow("*all stages*", null);
        Report.Row(
            "*whole process*", $"{1e6 * Cost(Usage.CpuSeconds):N1}", $"{Cost(Usage.AllocatedBytes):N0}", "", "",
            $"{Cost(Usage.ContextSwitches):N2}");

        double Cost(string counter, string? stage = null) => rounds.Median(sample => sample.PerOperation(counter, stage));

        void StageRow(string title, string? stage) => Report.Row(
            title, $"{1e6 * Cost(Usage.StageSeconds, stage):N1}", $"{Cost(Usage.StageBytes, stage):N0}",
            $"{Cost(Usage.StageMessages, stage):N2}", $"{Cost(Usage.StageSystemCalls, stage):N2}", "");
    }
}
