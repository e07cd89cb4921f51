using KvStore.Cli.LocalCluster;

namespace KvStore.Cli.Demo;

/// <summary>
/// The processes and files of the demo: a cluster like that of kv up, in a temporary directory. Owned by the demo command; not
/// thread-safe.
/// <para>Invariant: after disposal, no process that it started is running, and the directory is gone.</para>
/// </summary>
internal sealed class DemoCluster : IDisposable
{
    public const int Size = 3;

    private const string DirectoryPrefix = "kv-demo-";

    /// <summary>Anti-entropy would otherwise sometimes repair a replica before its hint arrives.</summary>
    private const string DelayAntiEntropy = "kv-store.anti-entropy.recheck-after = 25s\n";

    /// <summary>The data is deleted in a minute, and a temporary directory may be smaller than the nodes' reserves.</summary>
    private const string NoDiskReserve = "kv-store.storage.reserve-bytes = 0b\n";

    private readonly PortReservation _ports;
    private readonly ClusterDirectory _directory;
    private readonly HashSet<int> _killed = [];
    private ClusterLayout _layout;
    private DemoWatchdog? _watchdog;

    private DemoCluster(PortReservation ports, ClusterDirectory directory)
    {
        _ports = ports;
        _directory = directory;
        _layout = ports.Layout;
        Nodes = [.. _layout.Nodes.Select(node => new DemoNode(node))];
    }

    public string Path => _directory.Path;

    /// <summary>A client for each node, in the order of their numbers.</summary>
    public IReadOnlyList<DemoNode> Nodes { get; }

    public IEnumerable<DemoNode> LiveNodes => Nodes.Where(node => !IsKilled(node));

    /// <summary>Reserves the ports and creates the directory. No process is started yet.</summary>
    public static DemoCluster Create()
    {
        var ports = PortReservation.For(Size);
        try
        {
            return new DemoCluster(ports, ClusterDirectory.At(Directory.CreateTempSubdirectory(DirectoryPrefix).FullName));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            ports.Dispose();
            throw new CliException(
                ExitCode.Failed,
                $"the demo cannot create a directory in {System.IO.Path.GetTempPath()} ({problem.Message.TrimEnd('.')}); "
                + "nothing was started. Set TMPDIR, or TMP on Windows, to a writable directory.");
        }
    }

    public static bool IsDemoDirectory(ClusterDirectory directory) =>
        System.IO.Path.GetFileName(directory.Path).StartsWith(DirectoryPrefix, StringComparison.Ordinal);

    /// <summary>Kills the nodes and deletes the directory. An orderly stop would only save data that is deleted next.</summary>
    public static void Remove(ClusterDirectory directory, IEnumerable<LocalNode> nodes)
    {
        foreach (var node in nodes) NodeProcess.Kill(node);
        if (Directory.Exists(directory.Path)) Directory.Delete(directory.Path, recursive: true);
    }

    /// <summary>Starts all nodes, and waits until they are ready.</summary>
    public async Task Start(CancellationToken cancelled)
    {
        _watchdog = new DemoWatchdog(_directory);
        _directory.WriteNodeFiles(_layout);
        _directory.Save(_layout);
        foreach (var node in _layout.Nodes)
        {
            await File.AppendAllTextAsync(_directory.ConfigFile(node), DelayAntiEntropy + NoDiskReserve, cancelled);
            StartProcess(node, init: true);
        }
        foreach (var node in Nodes) await UntilReady(node, cancelled);
    }

    public bool IsKilled(DemoNode node) => _killed.Contains(node.Number);

    /// <summary>Sends SIGKILL to the node, and waits until it has exited. Returns its process id.</summary>
    public int Kill(DemoNode node)
    {
        var process = ProcessOf(node);
        _killed.Add(node.Number);
        NodeProcess.Kill(process);
        return process.Pid;
    }

    /// <summary>Starts a killed node on its data, and waits until it is ready.</summary>
    public Task Restart(DemoNode node, CancellationToken cancelled)
    {
        StartProcess(ProcessOf(node), init: false);
        _killed.Remove(node.Number);
        return UntilReady(node, cancelled);
    }

    /// <exception cref="CliException">A node has stopped although the demo did not kill it.</exception>
    public void RequireRunning()
    {
        var stopped = LiveNodes.Select(ProcessOf).FirstOrDefault(node => !NodeProcess.IsRunning(node));
        if (stopped is null) return;
        throw new CliException(
            ExitCode.Failed, $"node {stopped.Index} stopped unexpectedly. Its log:\n{NodeProcess.LogTail(_directory, stopped)}");
    }

    public void Dispose()
    {
        foreach (var node in Nodes) node.Dispose();
        Remove(_directory, _layout.Nodes);
        _watchdog?.Dispose();
        _ports.Dispose();
    }

    private LocalNode ProcessOf(DemoNode node) => _layout.Nodes.Single(local => local.Index == node.Number);

    /// <summary>The watchdog and the nodes' playground read the process ids from the saved layout.</summary>
    private void StartProcess(LocalNode node, bool init)
    {
        _layout = _layout.With(NodeProcess.Start(_directory, node, init));
        _directory.Save(_layout);
    }

    private async Task UntilReady(DemoNode node, CancellationToken cancelled)
    {
        await NodeProcess.WaitUntilReady(_directory, ProcessOf(node), _directory.KeysOf(_layout), cancelled);
        await node.RequireIdentity(cancelled);
    }
}
