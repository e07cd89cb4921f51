using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Cost;

/// <summary>
/// `./kv bench cost`: counts the instructions, allocated bytes and messages of an operation on three nodes, by stage. Unlike
/// times, these counts hardly depend on the machine's speed.
/// </summary>
internal static class CostBenchmark
{
    public const string ChildCommand = "cost-child";

    internal static int Run(string[] arguments) => WithPlan(arguments, plan =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (plan.App == LastRelease.App) LastRelease.Build();
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => WithPlan(arguments, plan =>
    {
        Sandbox.FollowParent();
        var valgrind = plan.IsQuick ? null : new Valgrind(directory);
        using var cluster = new MeteredCluster(plan, directory);
        cluster.WriteKeys();
        if (valgrind is not null) cluster.RestartUnder(valgrind);
        Console.WriteLine($"{plan.App}: three nodes, {plan.Keys:N0} keys, {CommandTemplate.ValueBytes}-byte values.");
        foreach (var load in plan.Loads) cluster.Measure(load).Print(plan.Functions);
        return 0;
    });

    private static int WithPlan(string[] arguments, Func<CostPlan, int> run) =>
        Options.Run("cost", CostPlan.Known, arguments, options => run(new CostPlan(options)));
}
