using KvStore.Benchmarks.Bulk;
using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Sites;

/// <summary>Measures the latency of each kind of request, with the clients in each site in turn.</summary>
internal static class SiteLatencyPart
{
    public static async Task Run(SiteTestbed testbed)
    {
        var cluster = await testbed.WarmCluster();
        var requests = new List<SiteRequest>();
        var loads = new List<string>();
        foreach (var site in SiteCluster.Sites)
        {
            var processors = new ProcessorLoad();
            requests.AddRange(await testbed.StartLoad(cluster.NodesOf(site), testbed.Seconds).Finish());
            loads.Add($"{processors.Busy:P0} ({processors.Stolen:P0})");
        }

        Console.WriteLine($"\n| {testbed.Nodes} nodes: p50 (p99), ms | in a, preferred | in b | in c | errors |");
        Console.WriteLine("|---|--:|--:|--:|---|");
        foreach (var kind in requests.GroupBy(request => request.Kind).OrderBy(kind => kind.Key))
        {
            var cells = kind.GroupBy(request => cluster.SiteOf(request.Node.Number)).Select(Cell);
            Console.WriteLine($"| {kind.First().Title} | {string.Join(" | ", cells)} | {SiteRequest.Errors(kind)} |");
        }
        Console.WriteLine($"| CPU use (steal time) | {string.Join(" | ", loads)} | |");
    }

    /// <summary>A write in the preferred site may take 1.5 round trips to the nearest site, and a read none.</summary>
    private static string Cell(IGrouping<string, SiteRequest> site)
    {
        var median = SiteRequest.Percentile(site, 0.5);
        var isMet = site.First().IsWrite
            ? site.Key != SiteCluster.Sites[0] || median <= 1.5 * SiteTestbed.NearMs
            : median < SiteTestbed.NearMs;
        return $"{FaultResult.Marked($"{median:F1}", isMet)} ({SiteRequest.Percentile(site, 0.99):F1})";
    }
}
