using System.Diagnostics;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures the CPU time of a larger cluster that gets no requests.</summary>
internal static class IdlePart
{
    private const int Nodes = 12, AfterSeconds = 45, Seconds = 15;

    public static void Print(Testbed testbed)
    {
        Console.Error.WriteLine($"{Testbed.ThisBuild}: {Nodes} idle nodes for {AfterSeconds + Seconds} s");
        var clock = Stopwatch.StartNew();
        using var cluster = testbed.StartCluster(testbed.Plan.App, Nodes);
        Posix.SleepUntil(clock, AfterSeconds);
        var began = clock.Elapsed.TotalSeconds;
        // No node is scraped, because a first scrape would keep the JIT compiler busy.
        var usage = Usage.During(() => Thread.Sleep(1000 * Seconds), [.. cluster.Nodes.Select(node => node.Pid)], []);
        // Nodes that have not formed a cluster could be idle too.
        Testbed.WaitUntilServing(cluster);

        var percent = 100 * usage.Total(Usage.CpuSeconds) / Seconds;
        Report.Heading($"{Nodes} idle nodes, measured for {Seconds} s from {began:N0} s after their start");
        Report.Row("figure", Testbed.ThisBuild);
        Console.WriteLine("|---|---:|");
        Report.Row("share of one core, all nodes together", $"{percent:N1} %");
        Report.Row("context switches per second", $"{usage.Total(Usage.ContextSwitches) / Seconds:N0}");
    }
}
