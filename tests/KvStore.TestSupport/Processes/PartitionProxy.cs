using System.Net;
using System.Net.Sockets;

namespace KvStore.TestSupport.Processes;

/// <summary>
/// A TCP proxy in front of every node's remoting port, which simulates network partitions. While two nodes are cut off from each
/// other, their existing and new connections hang silently in both directions; healing resumes them. The source node of a
/// connection is identified by the process that holds its other end. One connection can be delayed. Thread-safe.
/// </summary>
internal sealed class PartitionProxy : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<int, int> _pids = [];
    private readonly Dictionary<(int, int), TaskCompletionSource> _cuts = [];
    private readonly List<TcpListener> _listeners = [];
    private readonly CancellationTokenSource _end = new();
    private (int From, int To, TimeSpan By)? _late;
    private bool _isLateOver = true;

    /// <summary>Whether a process that is not a node may connect. It is never cut off.</summary>
    public bool AdmitsClients { get; set; }

    /// <param name="ports">For each node, the port that the other nodes connect to and the port that it listens on.</param>
    public static PartitionProxy Open(IReadOnlyList<(int From, int To)> ports)
    {
        var connections = new PartitionProxy();
        for (var i = 0; i < ports.Count; i++)
        {
            var listener = new TcpListener(IPAddress.Loopback, ports[i].From);
            listener.Start();
            connections._listeners.Add(listener);
            _ = connections.Accept(listener, i + 1, ports[i].To);
        }
        return connections;
    }

    /// <summary>Records the current process id of node <paramref name="node"/>.</summary>
    public void Is(int node, int pid)
    {
        lock (_lock) _pids[node] = pid;
    }

    /// <summary>Cuts every connection between a node on one side and a node on the other.</summary>
    public void Split(IEnumerable<int> side, IEnumerable<int> other)
    {
        lock (_lock)
        {
            foreach (var (a, b) in side.SelectMany(a => other, Pair))
                _cuts.TryAdd((a, b), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    /// <summary>
    /// Delays every chunk of the next connection from one node to another, in both directions. Earlier connections in the
    /// opposite direction are closed, as if both nodes had connected simultaneously.
    /// </summary>
    public void DelayNext(int from, int to, TimeSpan by)
    {
        lock (_lock)
        {
            _late = (from, to, by);
            _isLateOver = false;
        }
    }

    /// <summary>Heals every cut.</summary>
    public void Heal()
    {
        lock (_lock)
        {
            foreach (var cut in _cuts.Values) cut.SetResult();
            _cuts.Clear();
        }
    }

    public void Dispose()
    {
        _end.Cancel();
        foreach (var listener in _listeners) listener.Dispose();
    }

    private static (int, int) Pair(int a, int b) => (Math.Min(a, b), Math.Max(a, b));

    private async Task Accept(TcpListener listener, int node, int port)
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                _ = Forward(await listener.AcceptTcpClientAsync(_end.Token), node, port);
            }
            catch (Exception over) when (over is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task Forward(TcpClient from, int node, int port)
    {
        using var near = from;
        using var far = new TcpClient { NoDelay = true };
        near.NoDelay = true;
        try
        {
            var caller = NodeBehind((IPEndPoint)near.Client.RemoteEndPoint!, (IPEndPoint)near.Client.LocalEndPoint!);
            var connection = Pair(caller, node);
            if (LatenessOf(caller, node) is not { } lateness) return;
            await IsWhole(connection);
            await far.ConnectAsync(IPAddress.Loopback, port, _end.Token);
            await Task.WhenAny(
                Pump(near.GetStream(), far.GetStream(), connection, lateness),
                Pump(far.GetStream(), near.GetStream(), connection, lateness));
        }
        catch (Exception over) when (over is OperationCanceledException or IOException or SocketException)
        {
            // One end is gone, so the other is closed.
        }
    }

    /// <summary>Returns null if the connection must be refused.</summary>
    private TimeSpan? LatenessOf(int from, int to)
    {
        lock (_lock)
        {
            if (_isLateOver || _late is not { } late) return TimeSpan.Zero;
            if ((from, to) == (late.To, late.From)) return null;
            if ((from, to) != (late.From, late.To)) return TimeSpan.Zero;
            _isLateOver = true;
            return late.By;
        }
    }

    private async Task Pump(NetworkStream from, NetworkStream to, (int, int) connection, TimeSpan lateness)
    {
        using var clock = lateness > TimeSpan.Zero ? new PeriodicTimer(lateness) : null;
        var buffer = new byte[64 * 1024];
        while (true)
        {
            var count = await from.ReadAsync(buffer, _end.Token);
            if (count == 0) break;
            await IsWhole(connection);
            if (clock is not null) await clock.WaitForNextTickAsync(_end.Token);
            await to.WriteAsync(buffer.AsMemory(0, count), _end.Token);
        }
        await IsWhole(connection);
    }

    private async Task IsWhole((int, int) connection)
    {
        while (true)
        {
            Task healed;
            lock (_lock)
            {
                if (!_cuts.TryGetValue(connection, out var cut)) return;
                healed = cut.Task;
            }
            await healed.WaitAsync(_end.Token);
        }
    }

    /// <summary>The node whose process holds the socket at the other end of a connection to one of our listeners.</summary>
    private int NodeBehind(IPEndPoint peer, IPEndPoint listener)
    {
        List<KeyValuePair<int, int>> nodes;
        lock (_lock) nodes = [.. _pids];
        var socket = $"socket:[{InodeOf(peer.Port, listener.Port)}]";
        foreach (var (node, pid) in nodes.Where(node => Directory.Exists($"/proc/{node.Value}/fd")))
        {
            if (Directory.EnumerateFiles($"/proc/{pid}/fd").Any(file => TargetOf(file) == socket)) return node;
        }
        return AdmitsClients ? 0 : throw new IOException($"no node holds the connection from port {peer.Port}");
    }

    /// <summary>A descriptor may be closed after the directory was listed.</summary>
    private static string? TargetOf(string file)
    {
        try
        {
            return new FileInfo(file).LinkTarget;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>
    /// proc(5), /proc/net/tcp: the second and third fields are the local and the remote address, the tenth is the inode. Both
    /// ports must match, because the kernel gives one local port to several connections with different destinations.
    /// </summary>
    private static string InodeOf(int port, int remotePort)
    {
        foreach (var connection in File.ReadLines("/proc/net/tcp").Skip(1).Concat(File.ReadLines("/proc/net/tcp6").Skip(1)))
        {
            var fields = connection.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            // A closed connection that lingers has no owner; its inode is 0.
            if (fields[1].EndsWith($":{port:X4}", StringComparison.Ordinal)
                && fields[2].EndsWith($":{remotePort:X4}", StringComparison.Ordinal) && fields[9] != "0")
                return fields[9];
        }
        throw new IOException($"no connection from port {port}");
    }
}
