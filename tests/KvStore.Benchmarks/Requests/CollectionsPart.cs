using KvStore.Benchmarks.Requests.Peers;

namespace KvStore.Benchmarks.Requests;

/// <summary>Compares writes to one large collection with Valkey, which waits for a replica.</summary>
internal static class CollectionsPart
{
    public static void Print(Testbed testbed)
    {
        using var peer = PeerKind.Valkey.TryStart(testbed) as ValkeyPeer;
        if (peer is null) return;
        var plan = testbed.Plan;
        var own = testbed.SharedCluster();
        var valkey = peer.Waiting();
        var table = new PeerTable([Contender.OfNodes(own), valkey], Figure.P99, Figure.Cpu, Figure.LoadCpu);
        table.PrintHead($"One collection of {plan.Keys:N0} members, with {Workload.Concurrent.Connections} connections");
        foreach (var write in CommandTemplate.MemberWrites)
        {
            var load = Workload.Concurrent.Only(write);
            valkey.Subject.WriteEachKey(write);
            own.WriteEachKey(write);
            own.WarmUp(write.Name, seconds => own.RunFor(load, seconds));
            var rounds = Rounds.Alternate(plan.Rounds, () => own.Measure(load), () => valkey.Measure(load));
            table.PrintRows($"`{write.Name}`", rounds);
        }
        table.PrintFoot();
        peer.ReportLostReplicas();
    }
}
