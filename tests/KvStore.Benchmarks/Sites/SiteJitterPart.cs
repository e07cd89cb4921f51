using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Sites;

/// <summary>Counts the elections while the delay between the sites varies.</summary>
internal static class SiteJitterPart
{
    private const int JitterMs = 20;

    private static readonly int[] RoundTripsMs = [SiteTestbed.NearMs, SiteTestbed.FarMs, SiteTestbed.FarMs];

    public static async Task Run(SiteTestbed testbed)
    {
        var cluster = await testbed.WarmCluster();
        var electionsBefore = cluster.Group.Elections();
        var reportsBefore = cluster.Group.SlowReports();
        await cluster.SetDelay(RoundTripsMs, JitterMs);
        var requests = await testbed.StartLoad(cluster.Group.Nodes, testbed.JitterSeconds).Finish();
        var elections = cluster.Group.Elections() - electionsBefore;
        var reports = cluster.Group.SlowReports() - reportsBefore;
        await cluster.SetDelay(RoundTripsMs);

        Console.WriteLine($"\n| {testbed.Nodes} nodes | elections | reports of a slow node | slowest request | errors |");
        Console.WriteLine("|---|--:|--:|--:|---|");
        Console.WriteLine(
            $"| {testbed.JitterSeconds} s with {JitterMs} ms of jitter | {FaultResult.Marked($"{elections}", elections == 0)} | "
            + $"{reports} | {SiteRequest.Percentile(requests, 1):N0} ms | {SiteRequest.Errors(requests)} |");
    }
}
