using System.Text.Json;

namespace KvStore.TestSupport.Processes;

/// <summary>A cluster whose nodes kv up configures and starts, as for a user.</summary>
internal sealed class RealCluster(int size, int portOffset, string? parentFolder = null)
    : ProcessCluster(size, portOffset, parentFolder)
{
    /// <summary>The variable that sets <see cref="TestLength.Partitions"/>.</summary>
    public static string TestPartitions => $"KV_STORE__CLUSTER__PARTITIONS={TestLength.Partitions}";

    /// <summary>The command line that runs kv.</summary>
    public string[] Command { get; init; } = ["dotnet", Programs.Cli];

    /// <summary>Settings as environment variables, NAME=VALUE.</summary>
    public string[] Variables { get; init; } = [];

    /// <summary>A cluster with <see cref="TestLength.Partitions"/> partitions.</summary>
    /// <param name="more">Further arguments of kv up.</param>
    public static Task<RealCluster> Up(int nodes, int portOffset, params string[] more) =>
        new RealCluster(nodes, portOffset) { Variables = [TestPartitions] }.Create(more);

    public static Task<RealCluster> UpWithSetting(int nodes, int portOffset, params string[] variables) =>
        new RealCluster(nodes, portOffset) { Variables = variables }.Create();

    public static Task<RealCluster> UpWithDefaults(int nodes, int portOffset) => new RealCluster(nodes, portOffset).Create();

    /// <summary>Runs the first kv up, with further arguments.</summary>
    public Task<RealCluster> Create(params string[] more) => Started(this, async _ =>
        (await Kv(["up", "--nodes", $"{Size}", "--port-offset", $"{PortOffset}", "--detach", .. more])).EnsureSuccess("kv up"));

    public Task<Ended> Kv(params string[] arguments) => Programs.Run("env", LineOf(arguments));

    /// <summary>Like <see cref="Kv"/>, through <see cref="Programs.Execute"/>.</summary>
    public (string Output, double Seconds) TimeKv(params string[] arguments) => Programs.Execute("env", LineOf(arguments));

    /// <summary>Like <see cref="Kv"/>, with the given standard input.</summary>
    public Task<Ended> KvTyped(string typed, params string[] arguments) => Programs.Run("env", LineOf(arguments), typed);

    /// <summary>Returns the path of a certificate or key of a cluster that uses TLS.</summary>
    public string Certificate(string file) => Path.Combine(Folder, "tls", file);

    /// <summary>Returns 0 for a node that kv has stopped.</summary>
    public int Pid(int node) => Pids()[node - 1];

    /// <summary>kv up again: starts the nodes that are missing.</summary>
    public async Task Up() => (await Kv("up", "--nodes", $"{Size}", "--detach")).EnsureSuccess("kv up");

    public async Task Down() => (await Kv("down")).EnsureSuccess("kv down");

    /// <summary>Kills the node with SIGKILL, so it cannot notify its peers, and waits until it has ended.</summary>
    public Task Kill(int node) => EndProcess(Pid(node), Posix.SigKill);

    /// <summary>Asks the node to stop with SIGTERM, and waits until it has ended.</summary>
    public Task Stop(int node) => EndProcess(Pid(node), Posix.SigTerm);

    protected override Task KillDetachedNodes() => Task.WhenAll(Pids().Select(pid => EndProcess(pid, Posix.SigKill)));

    private Task EndProcess(int pid, int signal)
    {
        // The id of a node that has ended may now belong to another process.
        if (!ProcessStatus.HasArgumentIn(pid, Folder)) return Task.CompletedTask;
        Posix.Signal(pid, signal);
        return Waiting.Until(() => Task.FromResult(ProcessStatus.HasEnded(pid)), $"process {pid} has ended");
    }

    private string[] LineOf(string[] arguments) => [.. Variables, .. Command, .. arguments, "--data", Folder];

    private int[] Pids()
    {
        var file = Path.Combine(Folder, "cluster.json");
        if (!File.Exists(file)) return [];
        using var layout = JsonDocument.Parse(File.ReadAllText(file));
        return [.. layout.RootElement.GetProperty("Nodes").EnumerateArray().Select(node => node.GetProperty("Pid").GetInt32())];
    }
}
