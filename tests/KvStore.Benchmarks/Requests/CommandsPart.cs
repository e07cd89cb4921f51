namespace KvStore.Benchmarks.Requests;

/// <summary>Compares the rates of other writes with that of SET, on the same cluster.</summary>
internal static class CommandsPart
{
    public static void Print(Testbed testbed) => Print(testbed.Plan, testbed.SharedCluster(), testbed.Plan.WarmUp);

    public static void Print(RequestsPlan plan, Subject own, int warmUp)
    {
        Workload[] loads = [.. CommandTemplate.OtherWrites.Prepend(CommandTemplate.Set).Select(Workload.Concurrent.Only)];
        foreach (var write in CommandTemplate.OtherWrites) own.WriteEachKey(write);
        own.WarmUp(loads, warmUp);
        var all = Rounds.Alternate(plan.Rounds, [.. loads.Select<Workload, Func<Sample>>(load => () => own.Measure(load))]);
        Report.ComparisonHead($"Writes on three nodes with {Workload.Concurrent.Connections} connections", "command", "`SET`");
        foreach (var (load, rounds) in loads.Zip(all).Skip(1))
        {
            Report.Compare($"`{load.Write.Name}`", Figure.Rate, [rounds, all[0]]);
            Report.Compare("", Figure.Cpu, [rounds, all[0]]);
            Report.Compare("", Figure.Garbage, [rounds, all[0]]);
        }
        Report.Errors(own);
    }
}
