using KvStore.Benchmarks.Requests.Peers;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares reads and writes of larger values with Valkey, and counts the bytes that the nodes exchange.</summary>
internal static class ValuesPart
{
    private const int Keys = 2000, Connections = 16;

    /// <summary>In ascending order, so that no size pays for the compactions of a larger one.</summary>
    private static readonly int[] Kilobytes = [1, 16, 200];

    public static void Print(Testbed testbed)
    {
        using var peer = PeerKind.Valkey.TryStart(testbed) as ValkeyPeer;
        if (peer is null) return;
        if (PeerPrograms.Find(NodeTraffic.Program) is null)
            Report.NotRun("The count of bytes between nodes", NodeTraffic.Program, "iproute2", "Debian");
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
        var valkey = peer.Waiting();
        var table = new PeerTable([Contender.OfNodes(own), valkey], Figure.P99, Figure.Cpu, Figure.LoadCpu, Figure.Traffic);
        table.PrintHead($"Larger values in {Keys:N0} keys, with {Connections} connections");
        foreach (var size in Kilobytes)
        {
            var writes = WritesOf(1000 * size);
            var reads = writes with { ReadPercent = 100 };
            valkey.Subject.WriteEachKey(writes);
            own.WriteEachKey(writes);
            own.WarmUp([reads], Math.Min(plan.WarmUp, 2));
            Compare($"reads of {size} KB", reads);
            Compare($"writes of {size} KB", writes);
        }
        table.PrintFoot();
        peer.ReportLostReplicas();

        void Compare(string title, Workload load) =>
            table.PrintRows(title, Rounds.Alternate(plan.Rounds, () => MeasureOwn(load), () => valkey.Measure(load)));

        Sample MeasureOwn(Workload load)
        {
            peer.AwaitRewrites();
            return NodeTraffic.During(() => own.Measure(load), own.Nodes);
        }
    }

    private static Workload WritesOf(int bytes) => new(Connections, Depth: 1, ReadPercent: 0)
    {
        Keys = Keys,
        Read = CommandTemplate.GetLarge(bytes),
        Write = CommandTemplate.SetLarge(bytes),
    };
}
