using System.Net.Http.Json;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>The processes of examples/Bank, numbered from 1, with a proxy in front of each remoting port.</summary>
internal sealed class BankCluster : ProcessCluster
{
    /// <summary>A request that times out counts as unanswered, which fails no test.</summary>
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(30) };

    public BankCluster(int portOffset) : base(size: 3, portOffset)
    {
        Network = OpenProxy();
        for (var node = 1; node <= Size; node++) Add(node);
    }

    public PartitionProxy Network { get; }

    public RealNode this[int node] => Children[node - 1];

    /// <summary>The argument of kv's --node.</summary>
    public string StoreOf(int node) => $"127.0.0.1:{HttpPort(node)}";

    public bool HasExited(int node) => !this[node].IsRunning;

    /// <summary>Whether another member has removed this one from the Akka cluster as unreachable.</summary>
    public bool HasRemoved(int node) => Children.Any(
        other => other.Log.Contains($"removing unreachable node [akka.tcp://bank@{Contact(node)}]", StringComparison.Ordinal));

    public bool HasRunCoordinator(int node) =>
        Log(node).Contains("started singleton actor [akka://bank/system/sharding/accountCoordinator/", StringComparison.Ordinal);

    public void Start(int node, params string[] options)
    {
        string[] command =
        [
            "dotnet", Programs.Beside("Bank"),
            $"--urls={UrlOf(node)}", $"--seeds={string.Join(',', Enumerable.Range(1, Size).Select(Contact))}",
            $"--Remoting:Port={RemotingPort(node)}", $"--Remoting:PublicPort={PublicPort(node)}",
            $"--KvStore:DataDirectory={DataOf(node)}", $"--KvStore:HttpPort={HttpPort(node)}",
            $"--KvStore:ConsolePort={ConsolePort(node)}", .. options,
        ];
        this[node].Run(command, workingDirectory: Folder);
        Network.Is(node, this[node].Pid);
    }

    public Task UntilHealthy(int node) => this[node].Process.Until(
        async () =>
        {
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

    private string UrlOf(int node) => $"http://127.0.0.1:{RespPort(node)}";

    private async Task<HttpResponseMessage?> Send(HttpMethod method, int node, string path, CancellationToken cancelled = default)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"{UrlOf(node)}/{path}");
            return await Http.SendAsync(request, cancelled);
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }
}
