using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Sites;

/// <summary>
/// Loses one site after another, often during a change of the ring or of the order of sites. The last one may be destroyed with
/// its disks, and then replaced. The run fails unless the other sites serve during each loss.
/// </summary>
internal sealed class SiteFaults(World world, SiteCluster sites, SiteLoad load)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>Detects a lasting outage. Seeds delay connections by seconds, so only scripts assert a deadline.</summary>
    private static readonly TimeSpan ServesWithin = 30 * Second;

    private readonly List<string> _events = [];

    private SimulatedCluster Cluster => sites.Nodes;

    /// <param name="hasProgressed">Whether a site's application has succeeded after a given time.</param>
    public async Task Run(Func<string, TimeSpan, bool> hasProgressed)
    {
        Note($"layout {string.Concat(sites.Serving.Select(node => Cluster.Machine(node).Site))}");
        await BeginChange();
        await Interrupt(DrawSite(), hasProgressed);
        await Cluster.Settled();
        if (world.Random.Chance(0.3)) await Reorder();
        await sites.Redis.Think(3000);
        if (world.Random.Chance(0.3)) await Interrupt(DrawSite(), hasProgressed);
        else await Destroy(DrawSite(), hasProgressed);
    }

    public override string ToString() => string.Join(", ", _events);

    private void Note(string what) => _events.Add($"{what} at {world.Now}");

    private string AnySite() => SiteCluster.Names[world.Random.Next(SiteCluster.Names.Count)];

    /// <summary>Favors the preferred site, which has the leaders.</summary>
    private string DrawSite() => world.Random.Chance(0.4) ? Cluster.Ring(sites.Serving[0])!.Sites[0] : AnySite();

    private async Task BeginChange()
    {
        var site = AnySite();
        var members = Cluster.Count;
        switch (world.Random.Next(5))
        {
            case 0:
                Note($"n{Cluster.Add(site: site) + 1} joins {site}");
                await Cluster.CommitStaged(0, ring => ring.Members.Length > members, acceptsRisk: true);
                while (Cluster.Ring(members) is null) await sites.Redis.Think(200);
                break;
            case 1 when sites.In(site) is [_, .., var leaver]:
                Note($"n{leaver + 1} leaves");
                await Cluster.StageLeave(via: 0, leaver);
                await Cluster.CommitStaged(0, ring => ring.IsChanging || ring.Members.Length < members, acceptsRisk: true);
                break;
            case 2:
                await Reorder();
                break;
        }
        await sites.Redis.Think(2000);
    }

    private Task Reorder()
    {
        string[] order = [.. SiteCluster.Names.OrderBy(_ => world.Random.NextUInt64())];
        Note($"order {string.Concat(order)}");
        return sites.Prefer(order);
    }

    private async Task Interrupt(string site, Func<string, TimeSpan, bool> hasProgressed)
    {
        var isCut = world.Random.Chance(0.5);
        var nodes = sites.In(site).Intersect(sites.Serving).ToList();
        Note($"{site} is {(isCut ? "cut off" : "killed")}");
        if (isCut) sites.Cut(site);
        else sites.Kill(site, world.Random.Chance(0.5) ? CrashKind.Reset : CrashKind.Silent);
        // Some sites return during the failover.
        if (world.Random.Chance(0.8)) await RequireService(site, hasProgressed);
        await sites.Redis.Think(3000);
        Note($"{site} returns");
        Cluster.HealAll();
        if (!isCut) await Task.WhenAll(nodes.Select(node => Cluster.TryStart(node, init: false)));
        await Cluster.Connected();
    }

    /// <summary>The site's clients keep writing while it is cut off. Whatever it acknowledges alone is then lost.</summary>
    private async Task Destroy(string site, Func<string, TimeSpan, bool> hasProgressed)
    {
        NodeId[] lost = [.. sites.In(site).Intersect(sites.Serving).Select(Cluster.Id)];
        Note($"{site} is cut off");
        sites.Cut(site);
        await sites.Redis.Think(10_000);
        Note($"{site} is destroyed");
        sites.Destroy(site);
        // Its application reconnects, but the messages that the network partition has held back must never arrive.
        Cluster.HealAll();
        Array.ForEach(sites.In(site), Cluster.Isolate);
        await RequireService(site, hasProgressed);
        if (sites.Serving.Length > lost.Length && world.Random.Chance(0.3)) await Replace(site, lost);
    }

    private async Task Replace(string site, NodeId[] lost)
    {
        Note($"{site} is replaced");
        var via = sites.Serving[0];
        var owner = Cluster.Node(via)!.RingOwner;
        foreach (var member in lost)
        {
            var added = Cluster.Add($"kv-store.cluster.seeds = [\"{Cluster.Machine(via).Host}:4053\"]", site: site);
            var replace = new RingCommands.StageReplace(member, Cluster.Id(added));
            while (await owner.Ask<RingCommands.Answered>(replace, Timeout.InfiniteTimeSpan)
                is not { Outcome: RingCommands.Outcome.Done })
                await sites.Redis.Think(400);
        }
        await Cluster.CommitStaged(via, ring => ring.IsChanging || !ring.Contains(lost[0]), acceptsRisk: true);
        await Cluster.Settled();
    }

    private async Task RequireService(string lost, Func<string, TimeSpan, bool> hasProgressed)
    {
        var since = world.Now + Second;
        for (var isServed = false; ; await world.Delay(Second / 2))
        {
            var failed = isServed ? null : Array.Find(await load.Probe(sites.Serving.Except(sites.In(lost))), one => !one.IsDone);
            var stuck = SiteCluster.Names.FirstOrDefault(site => site != lost && !hasProgressed(site, since));
            isServed = failed is null;
            if (isServed && stuck is null) return;
            if (world.Now > since + ServesWithin)
                throw world.Failed($"no service: {failed?.ToString() ?? $"the application in {stuck}"}\n  faults: {this}");
        }
    }
}
