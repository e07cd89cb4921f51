using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Sites;

/// <summary>
/// Cuts off each site, and then kills each, with clients in all sites. The outage lasts until the end of the last request to
/// another site that fails or takes more than a second. The writes are read back before the site returns.
/// </summary>
internal static class SiteLossPart
{
    private const int LeadSeconds = 2, TargetSeconds = 3;

    public static async Task Run(SiteTestbed testbed)
    {
        var cluster = await testbed.WarmCluster();
        Console.WriteLine($"\n| {testbed.Nodes} nodes | outage | slowest request | errors in other sites | lost or doubled |");
        Console.WriteLine("|---|--:|--:|---|---|");
        foreach (var isCut in (bool[])[true, false])
        {
            foreach (var site in testbed.Options.Text("lose").Split(','))
            {
                Console.WriteLine(await Measure(testbed, cluster, site, isCut));
                await (isCut ? cluster.Reconnect() : cluster.Restart(site));
                await cluster.Group.UntilConnected();
                await testbed.Settle(cluster.Group, testbed.WarmUp / 2);
            }
        }
    }

    private static async Task<string> Measure(SiteTestbed testbed, SiteCluster cluster, string site, bool isCut)
    {
        var others = cluster.Group.Nodes.Except(cluster.NodesOf(site)).ToList();
        var load = testbed.StartLoad(cluster.Group.Nodes, LeadSeconds + testbed.Seconds);
        await Task.Delay(TimeSpan.FromSeconds(LeadSeconds));
        var lostAt = load.Now;
        await (isCut ? cluster.CutOff(site) : cluster.Kill(site));
        var requests = Array.FindAll(await load.Finish(), request => request.Ended >= lostAt && others.Contains(request.Node));

        var affected = Array.FindAll(requests, request => request.Error is not null || request.Milliseconds > 1000);
        foreach (var last in affected.TakeLast(3))
        {
            Console.Error.WriteLine(
                $"{last.Due - lostAt:F2} s: {last.Kind} at node {last.Node.Number}, {last.Milliseconds:N0} ms {last.Error}");
        }
        var outage = affected.Select(request => request.Ended - lostAt).DefaultIfEmpty().Max();
        var audit = load.Audit(others[0]);
        return $"| {site} is {(isCut ? "cut off" : "killed")} | {FaultResult.Marked($"{outage:F1} s", outage <= TargetSeconds)} "
            + $"| {SiteRequest.Percentile(requests, 1):N0} ms | {SiteRequest.Errors(requests)} "
            + $"| {FaultResult.Marked($"{audit}", audit.IsClean)} |";
    }
}
