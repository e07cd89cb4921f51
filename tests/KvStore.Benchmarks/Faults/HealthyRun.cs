namespace KvStore.Benchmarks.Faults;

/// <summary>Runs new clusters at full load without faults, and counts failovers, of which there should be none.</summary>
internal static class HealthyRun
{
    private const string Elections = "kv_leader_elections_total";

    public static void Print(FaultPlan plan, string directory)
    {
        Console.WriteLine($"\nNo faults, full load for {plan.Healthy} s:\n");
        Console.WriteLine("| nodes | build | ops/s | ratio to the other build | errors | reports of a slow node | elections |");
        Console.WriteLine("|---:|---|---:|---:|---:|---:|---:|");
        foreach (var size in plan.Sizes)
        {
            for (var round = 1; round <= plan.Rounds; round++)
            {
                var other = plan.Beside is null
                    ? (double?)null
                    : Measure(plan, plan.Beside, size, directory, $"beside-{round}", null);
                Measure(plan, plan.App, size, directory, $"app-{round}", other);
            }
        }
    }

    /// <summary>Prints one row, and returns the rate.</summary>
    private static double Measure(FaultPlan plan, string app, int size, string directory, string name, double? otherRate)
    {
        using var cluster = new BenchCluster(app, size, directory, plan.PortOffset, shim: null);
        cluster.Start();
        ClosedLoad.Run(cluster.Endpoints, plan.WarmUp);
        var (reportsBefore, electionsBefore) = (cluster.SlowReports, ElectionsOf(cluster));
        var (succeeded, failed) = ClosedLoad.Run(cluster.Endpoints, plan.Healthy);
        var (reports, elections) = (cluster.SlowReports - reportsBefore, ElectionsOf(cluster) - (electionsBefore ?? 0));
        foreach (var node in cluster.Nodes) plan.Save($"{size}-nodes-healthy-{name}-node-{node.Number}", node.Log());
        var rate = (double)succeeded / plan.Healthy;
        Console.WriteLine(
            $"| {size} | {app} | {rate:N0} | {rate / otherRate:F2} | {Count(failed)} | {Count(reports)} "
            + $"| {(elections is { } count ? Count(count) : "no metric")} |");
        return rate;
    }

    private static double? ElectionsOf(BenchCluster cluster) =>
        cluster.Nodes.Select(node => node.Metric(Elections)).OfType<double>().ToList() is { Count: > 0 } counts
            ? counts.Sum()
            : null;

    private static string Count(double count) => FaultResult.Marked($"{count:N0}", count == 0);
}
