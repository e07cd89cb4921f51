namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>
/// Garnet with an append-only file whose commit each reply waits for. It replicates only in cluster mode, and has no WAIT.
/// Its servers use CPU time even when idle, so they are paused while the other systems are measured.
/// </summary>
internal sealed class GarnetPeer(PeerServers servers, RequestsPlan plan) : RespPeer(servers, plan)
{
    /// <summary>Garnet has a JIT compiler too, but no metric that tells when it has finished.</summary>
    private const int MaxWarmUpSeconds = 10;

    private const string Writes = "only the primary has synced it (`--aof-commit-wait`). Two replicas follow later";

    private static readonly string[] Settings =
    [
        "--cluster", "--aof", "--aof-commit-wait",
        // This device opens the file with O_SYNC. RandomAccess never syncs it, and Native needs further libraries.
        "--device-type", "FileStream",
        // With the default minimum, the thread pool grows too slowly: requests stall, and replicas fail to attach.
        "--minthreads", "128",
    ];

    public override void Start()
    {
        Servers.Start((endpoint, folder) =>
        [
            "--bind", $"{endpoint.Address}", "--cluster-announce-ip", $"{endpoint.Address}", "--port", $"{endpoint.Port}",
            "--checkpointdir", folder, .. Settings,
        ]);
        for (var server = 0; server < PeerServers.Count; server++)
            UntilReplyHas(server, "OK", "CLUSTER", "SET-CONFIG-EPOCH", $"{server + 1}");
        UntilReplyHas(0, "OK", "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        for (var replica = 1; replica < PeerServers.Count; replica++) Attach(replica);
        Servers.Until(0, _ => HasBothReplicas(), "has two replicas");
        Servers.Pause();
    }

    public override IReadOnlyList<Contender> Prepare()
    {
        var subject = NewSubject();
        Servers.Resume();
        subject.WriteEachKey(CommandTemplate.Set);
        subject.WarmUp(Workload.Concurrent.BothMixes(), Math.Min(Plan.WarmUp, MaxWarmUpSeconds));
        Servers.Pause();
        return [new(subject, Writes, PrimaryReads) { Measure = Measure }];

        Sample Measure(Workload load)
        {
            Servers.Resume();
            var sample = subject.Measure(load);
            Servers.Pause();
            return sample;
        }
    }

    protected override bool HasBothReplicas()
    {
        Servers.Resume();
        return base.HasBothReplicas();
    }

    private void Attach(int replica)
    {
        var primaryId = Call(Servers.Primary, "CLUSTER", "MYID");
        var replicaId = Call(Servers.Endpoints[replica], "CLUSTER", "MYID");
        UntilReplyHas(replica, "OK", "CLUSTER", "MEET", $"{Servers.Primary.Address}", $"{Servers.Primary.Port}");
        UntilReplyHas(replica, primaryId, "CLUSTER", "NODES");
        UntilReplyHas(0, replicaId, "CLUSTER", "NODES");
        UntilReplyHas(replica, "OK", "CLUSTER", "REPLICATE", primaryId);
    }
}
