using KvStore.Benchmarks.Requests.Peers;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares three nodes with other replicated stores. All take turns in the same rounds.</summary>
internal static class PeersPart
{
    public static void Print(Testbed testbed) => Print(testbed, testbed.SharedCluster(), testbed.Plan.Peers);

    public static void Print(Testbed testbed, Subject own, IReadOnlyList<PeerKind> kinds)
    {
        // A start is mostly waiting, so the peers start together.
        var starts = kinds.Select((kind, number) =>
            Task.Factory.StartNew(
                () => kind.TryStart(testbed, number), CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default));
        Peer[] peers = [.. Task.WhenAll(starts).GetAwaiter().GetResult().OfType<Peer>()];
        try
        {
            if (peers.Length > 0) Compare(testbed.Plan, own, peers);
        }
        finally
        {
            foreach (var peer in peers) peer.Dispose();
        }
    }

    private static void Compare(RequestsPlan plan, Subject own, Peer[] peers)
    {
        Contender[] contenders = [Contender.OfNodes(own), .. peers.SelectMany(peer => peer.Prepare())];
        var table = new PeerTable(contenders, Figure.P99, Figure.Cpu, Figure.LoadCpu);
        table.PrintHead("Three nodes beside other stores with three copies");
        foreach (var mix in Workload.Concurrent.BothMixes())
        {
            var measurements = contenders.Select<Contender, Func<Sample>>(contender => () => contender.Measure(mix));
            table.PrintRows(mix.Title, Rounds.Alternate(plan.Rounds, [.. measurements]));
        }
        table.PrintFoot();
        foreach (var peer in peers) peer.ReportLostReplicas();
    }
}
