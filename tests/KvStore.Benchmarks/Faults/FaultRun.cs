namespace KvStore.Benchmarks.Faults;

/// <summary>Measures faults one after another on a running cluster, each on the next node and with keys of its own.</summary>
internal sealed class FaultRun(FaultPlan plan, BenchCluster cluster, PacketFilter? filter)
{
    /// <summary>Longer than any node that has recovered waits for its leadership.</summary>
    private const int RecoversWithinSeconds = 90;

    private int _runs;
    private BenchNode? _lastVictim;

    /// <summary>Returns the fault's row of the table.</summary>
    public string Measure(Fault fault)
    {
        // A restart clears a node's history of relapses, which would delay the return of its leadership.
        foreach (var node in cluster.Nodes.Where(node => node == _lastVictim || node.HasExited)) node.Restart();
        var turn = _runs++ % cluster.Nodes.Count;
        var victim = _lastVictim = cluster.Nodes[turn];
        var site = new FaultSite(victim, [.. cluster.Nodes.Skip(turn + 1), .. cluster.Nodes.Take(turn)], filter);
        var (prefix, remarks) = ($"run{_runs}", new List<string>());
        if (fault.NeedsKeysOnDisk) ClosedLoad.PutStringsOnDisk(cluster.Endpoints, prefix);

        var result = UnderLoad(fault, site, prefix, remarks);
        remarks.AddRange(cluster.Nodes.Where(node => node.HasExited).Select(node => $"**node {node.Number} exited**"));
        SaveLogs(result);
        var running = cluster.Nodes.Where(node => !node.HasExited).Select(node => node.Redis).ToList();
        if (running.Count == 0) throw new IOException($"Every node exited during the fault '{fault.Name}'.");
        return (result with { Audit = ChangeAudit.Of(result.Requests, running) }).TableLine(remarks);
    }

    private FaultResult UnderLoad(Fault fault, FaultSite site, string prefix, List<string> remarks)
    {
        using var load = new OpenLoad(site.Healthy.Select(node => node.Redis), prefix, plan.Rate);
        Thread.Sleep(TimeSpan.FromSeconds(plan.Settle));
        while (AnyNodeIsSlow() && load.Now < plan.Settle + RecoversWithinSeconds) Thread.Sleep(500);
        var (baseline, reports) = (load.Now, cluster.SlowReports);
        Thread.Sleep(TimeSpan.FromSeconds(plan.Baseline));
        if (AnyNodeIsSlow() || cluster.SlowReports != reports) remarks.Add("**a node was slow before the fault**");

        var began = load.Now;
        var heal = fault.Begin(site);
        Thread.Sleep(TimeSpan.FromSeconds(plan.Seconds));
        var (healed, hits) = (load.Now, heal());
        Thread.Sleep(TimeSpan.FromSeconds(plan.After));
        return new FaultResult(fault, load.Requests, baseline, began, healed, hits, default);
    }

    private bool AnyNodeIsSlow() => cluster.Nodes.Any(node => node.SeesSlowNode);

    private void SaveLogs(FaultResult result)
    {
        var name = $"{cluster.Nodes.Count}-nodes-{_runs}-{result.Fault.Name}";
        foreach (var node in cluster.Nodes)
            plan.Save($"{name}-{(node == _lastVictim ? "victim" : "node")}-{node.Number}", node.Log());
        plan.Save($"{name}-requests",
            result.Requests.Where(request => request.Error is not null || request.Latency > 0.05).Select(
                request =>
                    $"{request.Due - result.Began:F3} s {request.Kind} {request.Key} "
                    + $"{1000 * request.Latency:F0} ms {request.Error}"));
    }
}
