using System.Net;

namespace KvStore.Benchmarks.Faults;

/// <summary>What a fault acts on.</summary>
internal sealed record FaultSite(RealNode Victim, IReadOnlyList<RealNode> Healthy, PacketFilter? Filter);

/// <summary>The way in which a fault is injected.</summary>
internal enum Injection
{
    Signals,
    Network,
    Disk,
}

/// <summary>One fault of one node.</summary>
/// <param name="Unit">What the fault counts, to prove that it had an effect.</param>
/// <param name="Begin">Injects the fault, and returns a function that heals it and returns the count.</param>
internal sealed record Fault(string Name, string Title, Injection Injection, string Unit, Func<FaultSite, Func<int>> Begin)
{
    public static IReadOnlyList<Fault> All { get; } =
    [
        new("frozen", "frozen", Injection.Signals, "stop", site => Stall(site.Victim, Timeout.Infinite, 0)),
        Network("cut-off", "cut off silently", 1, site => [.. Inbound(site), .. Outbound(site)]),
        Network("cut-in", "cut off, inbound only", 1, site => [.. Inbound(site)]),
        Network("cut-out", "cut off, outbound only", 1, site => [.. Outbound(site)]),
        Network("one-link", "link to one peer lost", 1, site => [Inbound(site).Last(), Outbound(site).Last()]),
        Stalls(900, 100),
        Stalls(300, 300),
        Stalls(100, 100),
        Stalls(1000, 2000),
        Network("loss", "20 % of packets lost", 0.2, site => [.. Inbound(site), .. Outbound(site)]),
        Disk("slow-syncs-50", "syncs take 50 ms", DiskFault.SlowSyncs, "syncs delayed", 50),
        Disk("slow-syncs-300", "syncs take 300 ms", DiskFault.SlowSyncs, "syncs delayed", 300),
        Disk("hanging-syncs", "syncs hang", DiskFault.HangingSyncs, "syncs held"),
        Disk("hanging-reads", "reads hang", DiskFault.HangingReads, "reads held") with { NeedsKeysOnDisk = true },
        Disk("full-disk", "disk full (emulated with ENOSPC)", DiskFault.Full, "writes refused"),
    ];

    public bool NeedsKeysOnDisk { get; private init; }

    private static Fault Stalls(int stopped, int running) => new(
        $"stalls-{stopped}-{running}", $"stalls for {stopped} ms in every {stopped + running}", Injection.Signals, "stops",
        site => Stall(site.Victim, stopped, running));

    private static Fault Network(string name, string title, double share, Func<FaultSite, (IPAddress, IPAddress)[]> routes) =>
        new(name, title, Injection.Network, "packets dropped", site =>
        {
            site.Filter!.Drop(routes(site), share);
            return site.Filter.Remove;
        });

    private static Fault Disk(string name, string title, DiskFault fault, string unit, int syncMilliseconds = 0) =>
        new(name, title, Injection.Disk, unit, site =>
        {
            var controlFile = FaultShim.ControlFileOf(site.Victim);
            FaultShim.Set(controlFile, fault, syncMilliseconds);
            return () =>
            {
                var hits = FaultShim.Hits(controlFile);
                FaultShim.Set(controlFile, DiskFault.None);
                return hits;
            };
        });

    private static IEnumerable<(IPAddress, IPAddress)> Inbound(FaultSite site) =>
        site.Healthy.Select(peer => (peer.Address, site.Victim.Address));

    private static IEnumerable<(IPAddress, IPAddress)> Outbound(FaultSite site) =>
        site.Healthy.Select(peer => (site.Victim.Address, peer.Address));

    private static Func<int> Stall(RealNode victim, int stoppedMilliseconds, int runningMilliseconds)
    {
        var healed = new ManualResetEventSlim();
        var stops = 0;
        var thread = new Thread(() =>
        {
            do
            {
                victim.Signal(Posix.SigStop);
                stops++;
                healed.Wait(stoppedMilliseconds);
                victim.Signal(Posix.SigCont);
            }
            while (!healed.Wait(runningMilliseconds));
        }) { IsBackground = true };
        thread.Start();
        return () =>
        {
            healed.Set();
            thread.Join();
            healed.Dispose();
            return stops;
        };
    }
}
