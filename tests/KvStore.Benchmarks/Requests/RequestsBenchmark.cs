using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// `./kv bench requests`: the rate and the cost of requests, compared with other systems. Each part prints its Markdown table as
/// soon as it has been measured. Progress goes to the standard error.
/// </summary>
internal static class RequestsBenchmark
{
    public const string ChildCommand = "requests-child";

    internal static int Run(string[] arguments) => WithPlan(arguments, plan =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (plan.Beside is null && plan.Parts.Any(part => part.UsesLastRelease)) LastRelease.Build();
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => WithPlan(arguments, plan =>
    {
        Sandbox.FollowParent();
        var machine = MachineFacts.Collect();
        Console.WriteLine($"{machine["cpu"]}, {machine["processors"]} processors, the servers and the load on the same machine.");
        Console.WriteLine("The nodes of every build divide the processors between their event loops, as under kv up.");
        Console.WriteLine(
            $"{plan.Keys:N0} keys, {CommandTemplate.ValueBytes}-byte values, {plan.WarmUp} s of warm-up, "
            + $"medians of {plan.Rounds} rounds of {plan.Seconds} s.");
        if (new DriveInfo(directory).DriveType == DriveType.Ram)
            Console.WriteLine($"**{directory} is in memory, so syncs cost nothing.** Set TMPDIR to a folder on a disk.");
        using var testbed = new Testbed(plan, directory);
        foreach (var part in plan.Parts)
        {
            if (!part.UsesSharedCluster) testbed.StopSharedCluster();
            part.Print(testbed);
        }
        return 0;
    });

    private static int WithPlan(string[] arguments, Func<RequestsPlan, int> run) =>
        Options.Run("requests", RequestsPlan.Known, arguments, options => run(new RequestsPlan(options)));
}
