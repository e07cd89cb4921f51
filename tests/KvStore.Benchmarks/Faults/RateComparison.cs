namespace KvStore.Benchmarks.Faults;

/// <summary>
/// Compares the rates of two builds at full load without faults. Both clusters stay up, and the load alternates between them in
/// short rounds, so that changes in the machine's speed affect both alike.
/// </summary>
internal static class RateComparison
{
    private const int RoundSeconds = 2;

    /// <summary>The distance between the ports of the two clusters.</summary>
    private const int PortDistance = 20;

    public static void Print(FaultPlan plan, string otherApp, string directory)
    {
        Console.WriteLine($"\nNo faults, full load, {plan.Rounds} rounds of {RoundSeconds} s beside {otherApp}:\n");
        Console.WriteLine("| nodes | ops/s | other build, ops/s | ratio | quartiles of the rounds' ratios | errors |");
        Console.WriteLine("|---:|---:|---:|---:|---:|---:|");
        foreach (var size in plan.Sizes) Console.WriteLine(Measure(plan, otherApp, size, directory));
    }

    private static string Measure(FaultPlan plan, string otherApp, int size, string directory)
    {
        using var own = new NodeSetup(plan.App).Start(size, directory, plan.PortOffset);
        using var other = new NodeSetup(otherApp).Start(size, directory, plan.PortOffset + PortDistance);
        foreach (var cluster in new[] { own, other })
        {
            StrongKeysBucket.CreateIn(cluster);
            ClosedLoad.Run(cluster.Endpoints, plan.WarmUp);
        }

        var rounds = Enumerable.Range(0, plan.Rounds)
            .Select(_ => (Own: ClosedLoad.Run(own.Endpoints, RoundSeconds), Other: ClosedLoad.Run(other.Endpoints, RoundSeconds)))
            .ToList();
        var ratios = rounds.Select(round => (double)round.Own.Succeeded / round.Other.Succeeded).Order().ToList();
        var rate = rounds.Average(round => round.Own.Succeeded) / RoundSeconds;
        var otherRate = rounds.Average(round => round.Other.Succeeded) / RoundSeconds;
        return $"| {size} | {rate:N0} | {otherRate:N0} | {rate / otherRate:F2} "
            + $"| {ratios[ratios.Count / 4]:F2} to {ratios[3 * ratios.Count / 4]:F2} "
            + $"| {rounds.Sum(round => round.Own.Failed + round.Other.Failed):N0} |";
    }
}
