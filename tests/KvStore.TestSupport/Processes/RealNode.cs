using System.Net;
using KvStore.Core.Health;

namespace KvStore.TestSupport.Processes;

/// <summary>A node that runs as a child of this process. Its folder holds its settings, its data and its log.</summary>
internal sealed class RealNode(string folder, NodePorts ports, string configuration) : IAsyncDisposable, IDisposable
{
    private ChildProcess? _process;
    private bool _isWrapped;

    /// <summary>The node's number in its cluster, from 1.</summary>
    public int Number { get; init; }

    /// <summary>The loopback address of the remoting port.</summary>
    public IPAddress Address { get; init; } = IPAddress.Loopback;

    /// <summary>Changes the environment variables of each start.</summary>
    public Action<IDictionary<string, string?>>? ConfigureEnvironment { get; set; }

    /// <summary>A program and its options that run the node within their own process, such as Valgrind.</summary>
    public IReadOnlyList<string> Launcher { get; set; } = [];

    public string Folder => folder;

    public NodePorts Ports => ports;

    /// <summary>The port for Redis Cluster clients, if enabled. It is in the upper half of the port block.</summary>
    public int ClusterPort => ports.Resp + 10;

    public HttpApi Api { get; } = new(ports.Http);

    public string Data => Path.Combine(folder, "data");

    public string Log => File.Exists(LogFile) ? File.ReadAllText(LogFile) : "";

    /// <summary>The build that the node runs from its next start.</summary>
    public NodeBuild Build { get; set; } = NodeBuild.Today;

    /// <summary>The process of the latest start.</summary>
    public ChildProcess Process => _process ?? throw new InvalidOperationException($"The node in {folder} was never started.");

    public int Pid => Process.Id;

    public bool IsRunning => _process is { HasExited: false };

    private string LogFile => Path.Combine(folder, "log");

    /// <summary>Creates a node that is not in the ring and sends a join request to the node at <paramref name="seed"/>.</summary>
    public static RealNode JoiningNode(string folder, NodePorts ports, int seed, string settings = "") =>
        new(folder, ports, $"{settings}\nkv-store.cluster.seeds = [\"127.0.0.1:{seed}\"]");

    /// <param name="init">Whether this is the first start of a new cluster's node.</param>
    /// <param name="settings">Settings for this start only, which override all others.</param>
    public void Start(bool init = false, string settings = "")
    {
        Directory.CreateDirectory(folder);
        var file = Path.Combine(folder, "node.conf");
        File.WriteAllText(file, $$"""
            {{configuration}}
            {{Build.Settings}}
            kv-store.listeners { resp.port = {{ports.Resp}}, http.port = {{ports.Http}} }
            kv-store.listeners.resp.cluster.port = {{ClusterPort}}
            {{(Build == NodeBuild.Today ? $"kv-store.listeners.dynamodb.port = {ports.DynamoDb}" : "")}}
            petabridge.cmd.port = {{ports.Console}}
            akka.remote.dot-netty.tcp { hostname = "{{Address}}", port = {{ports.Remoting}} }
            {{settings}}
            """);
        Run([.. Launcher, "dotnet", Build.Server, "--config", file, .. init ? ["--init"] : Array.Empty<string>()]);
    }

    /// <summary>Starts any program that hosts the node, such as an application that embeds it.</summary>
    public void Run(string[] command, string workingDirectory = "")
    {
        Directory.CreateDirectory(folder);
        NodeLogs.Track(folder);
        _isWrapped = !command.Contains(Build.Server);
        _process?.Dispose();
        _process = new ChildProcess(command, LogFile, start =>
        {
            start.WorkingDirectory = workingDirectory;
            ConfigureEnvironment?.Invoke(start.Environment);
        });
    }

    /// <summary>Waits until the node is ready, or serves as a joiner, so that a test can act during the ring change.</summary>
    public Task UntilReady() => Process.Until(
        async () => await Api.TryGetText("health/ready", StartupCheck.Joining) is not null, $"the node in {folder} is ready");

    /// <summary>Waits until the given health check passes.</summary>
    public Task UntilHealth(string check) =>
        Process.Until(async () => await Api.TryGetText($"health/{check}") is not null, $"the node in {folder} is {check}");

    /// <summary>kill -9.</summary>
    public Task Kill() => End(Posix.SigKill);

    /// <summary>Asks it to stop; returns its exit code.</summary>
    public Task<int> Stop() => End(Posix.SigTerm);

    /// <summary>Waits until the node exits by itself, and returns its exit code.</summary>
    public Task<int> Ended() => Process.Exited();

    /// <summary>Suspends the process, like a long pause of its machine, and waits until the signal has taken effect.</summary>
    public Task Pause()
    {
        Signal(Posix.SigStop);
        return Process.Until(() => Task.FromResult(ProcessStatus.IsSuspended(Pid)), $"the node in {folder} is suspended");
    }

    public Task Resume()
    {
        Signal(Posix.SigCont);
        return Task.CompletedTask;
    }

    public void Signal(int signal) => _process?.Signal(signal);

    /// <summary>Lets nodes end together. A wrapper such as kv node waits for disposal, which kills its child too.</summary>
    public void BeginDisposal()
    {
        if (!_isWrapped) Signal(Posix.SigKill);
    }

    public void Dispose()
    {
        BeginDisposal();
        _process?.Dispose();
        NodeLogs.Release(folder);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private Task<int> End(int signal)
    {
        Signal(signal);
        return Ended();
    }
}
