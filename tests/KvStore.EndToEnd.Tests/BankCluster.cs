using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>The processes of examples/Bank, numbered from 1, with a proxy in front of each remoting port.</summary>
internal sealed class BankCluster : IDisposable
{
    private const int MaxNodes = 5, ProxyDistance = 10;

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-bank-").FullName;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private readonly Dictionary<int, Process> _processes = [];
    private readonly int _offset;
    private readonly ITestOutputHelper _output;

    /// <param name="portOffset">The offset of its ports.</param>
    /// <param name="output">Receives the end of each node's log when the cluster is disposed.</param>
    public BankCluster(int portOffset, ITestOutputHelper output)
    {
        (_offset, _output) = (portOffset, output);
        Network = PartitionProxy.Open(
            [.. Enumerable.Range(1, MaxNodes).Select(node => (RemotingPort(node) + ProxyDistance, RemotingPort(node)))]);
    }

    public PartitionProxy Network { get; }

    public string Folder => _folder;

    public string AddressOf(int node) => $"127.0.0.1:{RemotingPort(node) + ProxyDistance}";

    /// <summary>The argument of kv's --node.</summary>
    public string StoreOf(int node) => $"127.0.0.1:{8079 + _offset + node}";

    public int ConsolePort(int node) => 9109 + _offset + node;

    public HttpApi Api(int node) => new(8079 + _offset + node);

    public bool HasExited(int node) => _processes[node].HasExited;

    public string Log(int node) => File.ReadAllText($"{_folder}/{node}.log");

    /// <summary>Whether another member has removed this one from the Akka cluster as unreachable.</summary>
    public bool HasRemoved(int node) => _processes.Keys.Any(
        other => Log(other).Contains($"removing unreachable node [akka.tcp://bank@{AddressOf(node)}]", StringComparison.Ordinal));

    public bool HasRunCoordinator(int node) =>
        Log(node).Contains("started singleton actor [akka://bank/system/sharding/accountCoordinator/", StringComparison.Ordinal);

    public void Start(int node, params string[] options)
    {
        string[] arguments =
        [
            "-c", """log=$1; shift; exec dotnet "$@" >> "$log" 2>&1""", "sh", $"{_folder}/{node}.log", Programs.Beside("Bank"),
            $"--urls={UrlOf(node)}", $"--seeds={string.Join(',', Enumerable.Range(1, 3).Select(AddressOf))}",
            $"--Remoting:Port={RemotingPort(node)}", $"--Remoting:PublicPort={RemotingPort(node) + ProxyDistance}",
            $"--KvStore:DataDirectory={_folder}/{node}", $"--KvStore:HttpPort={8079 + _offset + node}",
            $"--KvStore:ConsolePort={ConsolePort(node)}", .. options,
        ];
        _processes.GetValueOrDefault(node)?.Dispose();
        _processes[node] = Process.Start(new ProcessStartInfo("sh", arguments) { WorkingDirectory = _folder })!;
        Network.Is(node, _processes[node].Id);
    }

    public Task Signal(int node, string signal) => Programs.Run("kill", [$"-{signal}", $"{_processes[node].Id}"]);

    public async Task End(int node, string signal)
    {
        await Signal(node, signal);
        await _processes[node].WaitForExitAsync();
    }

    public Task UntilHealthy(int node) => Waiting.Until(
        async () =>
        {
            Assert.False(HasExited(node), $"Node {node} has ended:\n{(HasExited(node) ? Log(node) : "")}");
            using var response = await Send(HttpMethod.Get, node, "health");
            return response is not null && await response.Content.ReadAsStringAsync() == "Healthy";
        },
        $"node {node} is healthy");

    /// <summary>Returns the reply, or null after a failure.</summary>
    public async Task<JsonElement?> Ask(HttpMethod method, int node, string path, CancellationToken cancelled = default)
    {
        using var response = await Send(method, node, path, cancelled);
        return response is { IsSuccessStatusCode: true }
            ? await response.Content.ReadFromJsonAsync<JsonElement>(CancellationToken.None)
            : null;
    }

    public async Task<JsonElement> Get(int node, string path)
    {
        JsonElement? reply = null;
        await Waiting.Until(
            async () => (reply = await Ask(HttpMethod.Get, node, path)) is not null, $"node {node} answers {path}");
        return reply!.Value;
    }

    public void Dispose()
    {
        foreach (var (node, process) in _processes)
        {
            var lines = string.Join('\n', Log(node).Split('\n').TakeLast(100));
            _output.WriteLine($"Node {node} {(process.HasExited ? "has exited" : "is running")}:\n{lines}");
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        Network.Dispose();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private int RemotingPort(int node) => 4052 + _offset + node;

    private string UrlOf(int node) => $"http://127.0.0.1:{6379 + _offset + node}";

    private async Task<HttpResponseMessage?> Send(HttpMethod method, int node, string path, CancellationToken cancelled = default)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"{UrlOf(node)}/{path}");
            return await _http.SendAsync(request, cancelled);
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }
}
