using System.Globalization;

namespace KvStore.Benchmarks.Requests;

/// <summary>Measures BullMQ on a long queue: with its default prefix, whose scripts cross partitions, and with a tag.</summary>
internal static class BullMqPart
{
    private const int WaitingJobs = 10_000;

    public static void Print(Testbed testbed)
    {
        var heading = $"BullMQ with {WaitingJobs:N0} waiting jobs";
        var plan = testbed.Plan;
        var script = Path.Combine(RequestsPlan.Artifacts, "real-clients", "bullmq-rate.mjs");
        if (!File.Exists(script))
        {
            Console.WriteLine($"\n{heading}: **not run**, because BullMQ is not installed. Run eng/install-test-tools.");
            return;
        }
        using var cluster = testbed.StartCluster(plan.App, 3);
        Testbed.WaitUntilServing(cluster);
        int[] arguments = [WaitingJobs, plan.WarmUp, plan.Rounds, plan.Seconds, .. cluster.Nodes.Select(node => node.Ports.Resp)];
        var rounds = Programs.Execute("node", [script, .. arguments.Select(number => $"{number}")]).Output.Split('\n');
        Report.ComparisonHead(heading, "default prefix", "with a tag");
        Report.Row("a worker at each node", "jobs/s", $"{Median(0):N1}", $"{Median(1):N1}", $"{Median(0) / Median(1):F2}");

        double Median(int column) => rounds.Select(round => double.Parse(round.Split(' ')[column], CultureInfo.InvariantCulture))
            .Order().ElementAt(rounds.Length / 2);
    }
}
