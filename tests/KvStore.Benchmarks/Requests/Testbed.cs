using System.Net;
using System.Net.NetworkInformation;
using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Starts the servers of the parts. It owns one warm cluster of this build, which several parts share. A part owns the other
/// servers that it asks for, and has at most two clusters at a time, including the shared one.
/// </summary>
internal sealed class Testbed(RequestsPlan plan, string directory) : IDisposable
{
    public const string ThisBuild = "this build";

    /// <summary>The distance between the ports of the shared cluster, of a part's cluster, and of the peers.</summary>
    private const int PortDistance = 20;

    private static readonly Workload[] WarmUpLoads =
        [.. Workload.Concurrent.BothMixes(), .. Workload.Pipelined.BothMixes(), Workload.Sequential];

    private NodeGroup? _sharedCluster;
    private Subject? _shared;

    public RequestsPlan Plan => plan;

    public string Folder => directory;

    /// <summary>Returns three warm nodes of this build at default settings, and starts them if necessary.</summary>
    public Subject SharedCluster()
    {
        _sharedCluster ??= Start(new NodeSetup(plan.App), 3, plan.PortOffset);
        return _shared ??= Warm(ThisBuild, _sharedCluster);
    }

    public void StopSharedCluster()
    {
        _sharedCluster?.Dispose();
        _sharedCluster = null;
        _shared = null;
    }

    public NodeGroup StartCluster(string app, int size, string settings = "", bool servesDynamoDb = false) => Start(
        new NodeSetup(app) { Settings = settings, ServesDynamoDb = servesDynamoDb }, size, plan.PortOffset + PortDistance);

    /// <summary>Starts nodes on the ports of the shared cluster, for a part that does not use that one.</summary>
    public NodeGroup StartSecondCluster(string app, bool servesDynamoDb = false, int size = 3) =>
        Start(new NodeSetup(app) { ServesDynamoDb = servesDynamoDb }, size, plan.PortOffset);

    public EtcdCluster StartEtcd(string program)
    {
        var first = 6379 + plan.PortOffset + 2 * PortDistance;
        RequireFree(Enumerable.Range(first, 6).Select(port => new IPEndPoint(IPAddress.Loopback, port)));
        return new EtcdCluster(program, Path.Combine(directory, "etcd"), first);
    }

    public Dynalite StartDynalite()
    {
        var endpoint = new IPEndPoint(IPAddress.Loopback, 6379 + plan.PortOffset + 2 * PortDistance);
        RequireFree([endpoint]);
        return new Dynalite(endpoint, Path.Combine(directory, "dynalite"));
    }

    /// <summary>Writes the keys to a new cluster, and warms it up with GET and SET.</summary>
    public Subject Warm(string name, NodeGroup cluster)
    {
        WaitUntilServing(cluster);
        var subject = Subject.Of(name, plan, cluster);
        subject.WriteEachKey(CommandTemplate.Set);
        subject.WarmUp(WarmUpLoads, plan.WarmUp);
        return subject;
    }

    /// <param name="number">Distinguishes the peers that run at the same time.</param>
    public RedisServer StartPeer(string program, int number, params string[] arguments)
    {
        var endpoint = new IPEndPoint(IPAddress.Loopback, 6379 + plan.PortOffset + 2 * PortDistance + number);
        RequireFree([endpoint]);
        return RedisServer.Start(program, endpoint.Port, arguments).GetAwaiter().GetResult();
    }

    /// <summary>Returns free endpoints for the servers of a replicated peer.</summary>
    /// <param name="number">Distinguishes the peers that run at the same time.</param>
    public IPEndPoint[] PeerEndpoints(int number, int count)
    {
        var first = 6379 + plan.PortOffset + 2 * PortDistance + number * count;
        IPEndPoint[] endpoints = [.. Enumerable.Range(first, count).Select(port => new IPEndPoint(IPAddress.Loopback, port))];
        RequireFree(endpoints);
        return endpoints;
    }

    /// <summary>Runs a comparison with one Redis that has no persistence and no replica, or reports that there is none.</summary>
    public void BesideRedis(string heading, Action<Subject> compare)
    {
        if (PeerPrograms.Find("redis-server") is not { } program)
        {
            Report.NotRun(heading, "redis-server", "redis-server");
            return;
        }
        using var server = StartPeer(program, 1, "--save", "", "--maxclients", $"{BlockedClientsPart.Clients + 100}");
        compare(new Subject($"Redis {PeerPrograms.VersionOf(program)}", plan, [server.Endpoint], [server.ProcessId], []));
    }

    /// <summary>Tries until every node accepts a write, because nodes that are ready may not have met yet.</summary>
    public static void WaitUntilServing(NodeGroup cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            using var connection = new RespConnection(node.Ports.RespEndpoint);
            node.Process.Until(
                () => Task.FromResult(connection.Call("SET", "ready", "yes").Error is null), $"node {node.Number} accepts writes")
                .GetAwaiter().GetResult();
        }
    }

    public static void RequireFreePorts(int nodes, int portOffset) =>
        RequireFree(Enumerable.Range(1, nodes).Select(number => NodePorts.Of(portOffset, number))
            .SelectMany(ports => new[] { ports.RespEndpoint, new IPEndPoint(IPAddress.Loopback, ports.Http) }));

    public void Dispose() => StopSharedCluster();

    /// <summary>Otherwise the load could overwrite the data of a server that already has the port.</summary>
    private static void RequireFree(IEnumerable<IPEndPoint> endpoints)
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port).ToList();
        if (endpoints.FirstOrDefault(endpoint => used.Contains(endpoint.Port)) is { } taken)
            throw new IOException($"Port {taken.Port} is in use. Choose other ports with --port-offset.");
    }

    private NodeGroup Start(NodeSetup setup, int size, int portOffset)
    {
        RequireFreePorts(size, portOffset);
        return setup.Start(size, directory, portOffset);
    }
}
