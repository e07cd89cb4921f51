namespace KvStore.Benchmarks.Faults;

/// <summary>
/// `./kv bench faults`: what the clients of the healthy nodes experience while one node has a fault. Each row is printed as soon
/// as it has been measured.
/// </summary>
internal static class FaultsBenchmark
{
    public const string ChildCommand = "faults-child";

    internal static int Run(string[] arguments) => WithPlan(arguments, _ => OperatingSystem.IsLinux()
        ? Sandbox.Run(ChildCommand, arguments, isolate: true)
        : throw new UsageException("This benchmark needs Linux."));

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => WithPlan(arguments, plan =>
    {
        Sandbox.FollowParent();
        var (filter, filterProblem) = PacketFilter.Open();
        var machine = MachineFacts.Collect();
        Console.WriteLine($"{machine["cpu"]}, {machine["processors"]} processors, the nodes and the load on the same machine");
        if (plan.Faults.Count > 0) PrintFaults(plan, directory, filter, filterProblem);
        if (plan.Healthy > 0) HealthyRun.Print(plan, directory);
        if (plan.Beside is { } other) RateComparison.Print(plan, other, directory);
        return 0;
    });

    private static void PrintFaults(FaultPlan plan, string directory, PacketFilter? filter, string? filterProblem)
    {
        var (shim, shimProblem) = FaultShim.Compile(directory);
        var setup = new NodeSetup(plan.App) { Shim = shim };
        foreach (var size in plan.Sizes)
        {
            Console.WriteLine($"\n{size} nodes, {plan.Rate} requests per second, each fault for {plan.Seconds} s:\n");
            Console.WriteLine(FaultResult.TableHead);
            using var run = new FaultRun(plan, () => setup.Start(size, directory, plan.PortOffset), filter);
            foreach (var fault in plan.Faults)
            {
                var problem = fault.Injection switch
                {
                    Injection.Network => filterProblem ?? shimProblem,
                    Injection.Disk => shimProblem,
                    _ => null,
                };
                Console.WriteLine(problem is null ? run.Measure(fault) : FaultResult.NotRun(fault, problem));
            }
        }
    }

    private static int WithPlan(string[] arguments, Func<FaultPlan, int> run) =>
        Options.Run("faults", FaultPlan.Known, arguments, options => run(new FaultPlan(options)));
}
