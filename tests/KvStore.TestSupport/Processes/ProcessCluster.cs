using System.Net;

namespace KvStore.TestSupport.Processes;

/// <summary>
/// Node processes, numbered from 1, with a temporary folder and a block of ports, both laid out as by kv up. Subclasses differ in
/// what starts the nodes. Disposal, or the exit of this process, kills the nodes and deletes the folder.
/// </summary>
internal abstract class ProcessCluster : IAsyncDisposable, IDisposable
{
    private const int ProxyShift = 10;

    private readonly List<RealNode> _children = [];
    private bool _isDisposed;

    /// <param name="size">The number of initial members.</param>
    /// <param name="parentFolder">Null for the system's temporary folder.</param>
    protected ProcessCluster(int size, int portOffset, string? parentFolder = null)
    {
        Size = size;
        PortOffset = portOffset;
        Folder = parentFolder is null
            ? Directory.CreateTempSubdirectory("kv-test-").FullName
            : Directory.CreateDirectory(Path.Combine(parentFolder, $"cluster-{Guid.NewGuid():N}")).FullName;
        NodeLogs.Track(Folder);
        AppDomain.CurrentDomain.ProcessExit += OnExit;
    }

    public string Folder { get; }

    /// <summary>The proxy between the initial members; null if their connections cannot be cut.</summary>
    public PartitionProxy? Proxy { get; private set; }

    /// <summary>The Redis endpoints of the initial members.</summary>
    public IReadOnlyList<IPEndPoint> Endpoints => [.. Enumerable.Range(1, Size).Select(node => PortsOf(node).RespEndpoint)];

    protected int Size { get; }

    protected int PortOffset { get; }

    /// <summary>The nodes that run as children of this process, in the order in which they were added.</summary>
    protected IReadOnlyList<RealNode> Children => _children;

    public int RespPort(int node) => PortsOf(node).Resp;

    public int HttpPort(int node) => PortsOf(node).Http;

    public string DynamoDbEndpoint(int node) => $"http://127.0.0.1:{PortsOf(node).DynamoDb}";

    public int ConsolePort(int node) => PortsOf(node).Console;

    public int RemotingPort(int node) => PortsOf(node).Remoting;

    /// <summary>The address to which other nodes and .NET clients connect.</summary>
    public string Contact(int node) => $"{AddressOf(node)}:{PublicPort(node)}";

    public HttpApi Api(int node) => new(HttpPort(node));

    public string DataOf(int node) => Path.Combine(FolderOf(node), "data");

    public string Log(int node) => File.ReadAllText(Path.Combine(FolderOf(node), "log"));

    /// <summary>Returns the output of redis-cli for one command sent to one node.</summary>
    public async Task<string> Redis(int node, params string[] command) =>
        (await Programs.RedisCli(RespPort(node), command)).Output;

    /// <summary>Adds a node that runs as a child of this process, but does not start it.</summary>
    public RealNode Add(int number, string settings = "")
    {
        _children.Add(new RealNode(FolderOf(number), PortsOf(number), settings) { Number = number, Address = AddressOf(number) });
        return _children[^1];
    }

    /// <summary>Adds, but does not start, a node that sends a join request to node <paramref name="seed"/>.</summary>
    public RealNode JoiningNode(int number, string settings = "", int seed = 1) =>
        Add(number, $"{settings}\nkv-store.cluster.seeds = [\"{Contact(seed)}\"]");

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true)) return;
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        foreach (var node in _children) node.BeginDisposal();
        await KillDetachedNodes();
        foreach (var node in _children) node.Dispose();
        Proxy?.Dispose();
        NodeLogs.Release(Folder);
        Directory.Delete(Folder, recursive: true);
    }

    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    /// <summary>Starts a cluster, and disposes it if that fails, so that no node keeps the ports.</summary>
    public static async Task<T> Started<T>(T cluster, Func<T, Task> start) where T : ProcessCluster
    {
        try
        {
            await start(cluster);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    protected virtual IPAddress AddressOf(int node) => IPAddress.Loopback;

    /// <summary>Kills the nodes that are not children of this process.</summary>
    protected virtual Task KillDetachedNodes() => Task.CompletedTask;

    protected PartitionProxy OpenProxy() => Proxy = PartitionProxy.Open(
        [.. Enumerable.Range(1, Size).Select(node => (RemotingPort(node) + ProxyShift, RemotingPort(node)))]);

    protected int PublicPort(int node) => RemotingPort(node) + (Proxy is null || node > Size ? 0 : ProxyShift);

    private string FolderOf(int node) => Path.Combine(Folder, $"{node}");

    private NodePorts PortsOf(int node) => NodePorts.Of(PortOffset, node);

    private void OnExit(object? sender, EventArgs arguments) => Dispose();
}
