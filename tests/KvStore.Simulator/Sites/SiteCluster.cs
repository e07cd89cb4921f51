using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Node.RingOwner;
using KvStore.Node.Settings;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Sites;

/// <summary>
/// A cluster whose racks are sites, and the faults of whole sites. A client of a node's listener or coordinator is in that node's
/// site.
/// </summary>
internal sealed class SiteCluster
{
    public const string A = "a", B = "b", C = "c";

    /// <summary>The initial round trips: between the first two sites, and from either to the third.</summary>
    public static readonly TimeSpan Near = TimeSpan.FromMilliseconds(20), Far = TimeSpan.FromMilliseconds(80);

    private readonly World _world;

    /// <param name="world">The world.</param>
    /// <param name="layout">The site of each node, such as "aabbcc". The sites are preferred in this order.</param>
    /// <param name="settings">Settings that differ from the defaults.</param>
    /// <param name="buckets">The initial buckets; null for the default bucket only.</param>
    public SiteCluster(World world, string layout, string settings = "", BucketCatalogue? buckets = null)
    {
        _world = world;
        var all = $"""
            kv-store.cluster.partitions = {ConfigurationFiles.Reference.GetInt("kv-store.cluster.partitions")}
            kv-store.cluster.sites = [{string.Join(", ", layout.Distinct())}]
            {settings}
            """;
        Nodes = new SimulatedCluster(world, layout.Select(site => $"{site}"), all, buckets)
        {
            OnProcessStarted = process => SimulatedSockets.Install(world, process),
        };
        Redis = new RedisCluster(world, Nodes);
        SetDistances(Near, Far);
    }

    public static IReadOnlyList<string> Names { get; } = [A, B, C];

    public SimulatedCluster Nodes { get; }

    public RedisCluster Redis { get; }

    /// <summary>The indexes of the members that are running.</summary>
    public int[] Serving =>
        [.. Enumerable.Range(0, Nodes.Count).Where(node => Nodes.Ring(node)?.Contains(Nodes.Id(node)) == true)];

    /// <summary>Returns the indexes of a site's nodes, including those that are down.</summary>
    public int[] In(string site) => [.. Enumerable.Range(0, Nodes.Count).Where(node => Nodes.Machine(node).Site == site)];

    /// <summary>Sets the round trips. Each message between sites takes up to <paramref name="jitter"/> longer.</summary>
    public void SetDistances(TimeSpan near, TimeSpan far, TimeSpan jitter = default)
    {
        _world.Network.SetDistance(A, B, near, jitter);
        _world.Network.SetDistance(A, C, far, jitter);
        _world.Network.SetDistance(B, C, far, jitter);
    }

    /// <summary>Changes the order of the sites. Retries if the change was not decided.</summary>
    public async Task Prefer(params string[] order)
    {
        for (var node = Nodes.Node(Serving[0])!; !node.Ring.Sites.SequenceEqual(order); await Redis.Think(200))
            await node.RingOwner.Ask(new RingCommands.SetSites([.. order]), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Starts a .NET application on a machine of its own in a site.</summary>
    public Application StartApplication(string site) =>
        new(_world, Nodes, _world.AddMachine($"app{_world.Machines.Count}", site));

    /// <summary>Partitions the network between a site's machines, including its applications, and all others.</summary>
    public void Cut(string site) => _world.Network.Partition(
        _world.Machines.Where(machine => machine.Site == site), _world.Machines.Where(machine => machine.Site != site));

    /// <summary>Crashes all nodes of a site at once, by default with a power loss.</summary>
    public void Kill(string site, CrashKind kind = CrashKind.Silent)
    {
        foreach (var node in In(site).Where(node => Nodes.Machine(node).IsUp)) Nodes.Crash(node, kind);
    }

    /// <summary>Kills a site's nodes and erases their disks. Messages that a cut holds back still arrive if it heals.</summary>
    public void Destroy(string site)
    {
        Kill(site);
        foreach (var node in In(site)) Nodes.Wipe(node);
    }

    /// <summary>Starts the nodes of a site that was killed.</summary>
    public Task Restart(string site) => Task.WhenAll(In(site).Select(node => Nodes.Start(node)));
}
