namespace KvStore.Benchmarks.Faults;

/// <summary>
/// Measures faults one after another, each on the next node and with keys of its own. A node's recovery time doubles with each
/// relapse, so a new cluster replaces the old one once each node has had <see cref="FaultsPerNode"/> faults. Restarting only the
/// last victim would add a second sick node: a new process is slow until its code is optimized.
/// </summary>
internal sealed class FaultRun(FaultPlan plan, Func<NodeGroup> newCluster, PacketFilter? filter) : IDisposable
{
    private const int FaultsPerNode = 2;

    /// <summary>Longer than any node that has recovered waits for its leadership.</summary>
    private const int RecoversWithinSeconds = 90;

    private NodeGroup? _cluster;
    private int _runs;

    public void Dispose() => _cluster?.Dispose();

    /// <summary>Returns the fault's row of the table.</summary>
    public string Measure(Fault fault)
    {
        var cluster = ClusterForNextFault();
        var turn = _runs++ % cluster.Nodes.Count;
        var victim = cluster.Nodes[turn];
        var site = new FaultSite(victim, [.. cluster.Nodes.Skip(turn + 1), .. cluster.Nodes.Take(turn)], filter);
        var prefix = $"run{_runs}";
        var remarks = new List<string>();
        if (fault.NeedsKeysOnDisk) ClosedLoad.PutStringsOnDisk(cluster.Endpoints, prefix);

        var result = UnderLoad(cluster, fault, site, prefix, remarks);
        remarks.AddRange(cluster.Nodes.Where(node => !node.IsRunning).Select(node => $"**node {node.Number} exited**"));
        SaveLogs(cluster, victim, result);
        var running = cluster.Nodes.Where(node => node.IsRunning).Select(node => node.Ports.RespEndpoint).ToList();
        if (running.Count == 0) throw new IOException($"Every node exited during the fault '{fault.Name}'.");
        return (result with { Audit = ChangeAudit.Of(result.Requests, running) }).TableLine(remarks);
    }

    private NodeGroup ClusterForNextFault()
    {
        if (_cluster is { Nodes: var nodes } && _runs % (FaultsPerNode * nodes.Count) != 0 && nodes.All(node => node.IsRunning))
            return _cluster;
        _cluster?.Dispose();
        _cluster = newCluster();
        StrongKeysBucket.CreateIn(_cluster);
        ClosedLoad.Run(_cluster.Endpoints, plan.WarmUp);
        return _cluster;
    }

    private FaultResult UnderLoad(NodeGroup cluster, Fault fault, FaultSite site, string prefix, List<string> remarks)
    {
        using var load = new OpenLoad(site.Healthy.Select(node => node.Ports.RespEndpoint), prefix, plan.Rate);
        Thread.Sleep(TimeSpan.FromSeconds(plan.Settle));
        while (cluster.SeesSlowNode() && load.Now < plan.Settle + RecoversWithinSeconds) Thread.Sleep(500);
        var baseline = load.Now;
        var reports = cluster.SlowReports();
        Thread.Sleep(TimeSpan.FromSeconds(plan.Baseline));
        if (cluster.SeesSlowNode() || cluster.SlowReports() != reports) remarks.Add("**a node was slow before the fault**");

        var began = load.Now;
        var heal = fault.Begin(site);
        Thread.Sleep(TimeSpan.FromSeconds(plan.Seconds));
        var healed = load.Now;
        var hits = heal();
        Thread.Sleep(TimeSpan.FromSeconds(plan.After));
        return new FaultResult(fault, load.Requests, baseline, began, healed, hits, default);
    }

    private void SaveLogs(NodeGroup cluster, RealNode victim, FaultResult result)
    {
        var name = $"{cluster.Nodes.Count}-nodes-{_runs}-{result.Fault.Name}";
        foreach (var node in cluster.Nodes)
            plan.Save($"{name}-{(node == victim ? "victim" : "node")}-{node.Number}", [node.Log]);
        plan.Save($"{name}-requests",
            result.Requests.Where(request => request.Error is not null || request.Latency > 0.05).Select(
                request =>
                    $"{request.Due - result.Began:F3} s {request.Kind} {request.Key} "
                    + $"{1000 * request.Latency:F0} ms {request.Error}"));
    }
}
