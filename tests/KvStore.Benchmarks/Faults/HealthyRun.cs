namespace KvStore.Benchmarks.Faults;

/// <summary>Runs new clusters at full load without faults, and counts failovers, of which there should be none.</summary>
internal static class HealthyRun
{
    public static void Print(FaultPlan plan, string directory)
    {
        Console.WriteLine($"\nNo faults, full load for {plan.Healthy} s:\n");
        Console.WriteLine("| nodes | ops/s | errors | reports of a slow node | elections |");
        Console.WriteLine("|---:|---:|---:|---:|---:|");
        foreach (var size in plan.Sizes) Console.WriteLine(Measure(plan, size, directory));
    }

    private static string Measure(FaultPlan plan, int size, string directory)
    {
        using var cluster = new NodeSetup(plan.App).Start(size, directory, plan.PortOffset);
        StrongKeysBucket.CreateIn(cluster);
        ClosedLoad.Run(cluster.Endpoints, plan.WarmUp);
        var reportsBefore = cluster.SlowReports();
        var electionsBefore = cluster.Elections();
        var (succeeded, failed) = ClosedLoad.Run(cluster.Endpoints, plan.Healthy);
        var reports = cluster.SlowReports() - reportsBefore;
        var elections = cluster.Elections() - electionsBefore;
        foreach (var node in cluster.Nodes) plan.Save($"{size}-nodes-healthy-node-{node.Number}", [node.Log]);
        return $"| {size} | {(double)succeeded / plan.Healthy:N0} | {Count(failed)} | {Count(reports)} | {Count(elections)} |";
    }

    private static string Count(double count) => FaultResult.Marked($"{count:N0}", count == 0);
}
