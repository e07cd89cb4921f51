using System.Net;

namespace KvStore.EndToEnd;

/// <summary>
/// Up to five identical instances behind a load balancer, as an orchestrator sees them: it starts and stops processes, and knows
/// only the status codes of their health checks. The instances are standalone nodes, or run examples/Bank.
/// </summary>
internal sealed class Deployment : ProcessCluster
{
    public const int MaxInstances = 5;

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(10),
    };

    private readonly TimeSpan? _removeAfter;
    private readonly bool[] _isWanted = new bool[MaxInstances + 1], _isReady = new bool[MaxInstances + 1];
    private readonly int[] _inFlight = new int[MaxInstances + 1];
    private int _turn;

    public Deployment(int portOffset, bool isBank, TimeSpan? removeAfter) : base(size: 3, portOffset)
    {
        IsBank = isBank;
        _removeAfter = removeAfter;
        for (var node = 1; node <= MaxInstances; node++) Add(node);
    }

    public bool IsBank { get; }

    /// <summary>Instance N starts at 127.0.SUBNET.N.</summary>
    public int Subnet { get; set; } = 1;

    public int[] Wanted => [.. Enumerable.Range(1, MaxInstances).Where(node => _isWanted[node])];

    public void Start(int node)
    {
        var seeds = string.Join(',', Enumerable.Range(1, Size).Select(Contact));
        var instance = Children[node - 1];
        if (IsBank)
        {
            instance.Run(
                [
                    "dotnet", Programs.Beside("Bank"), $"--urls=http://127.0.0.1:{PortOf(node)}", $"--seeds={seeds}",
                    $"--Remoting:HostName={AddressOf(node)}", $"--Remoting:Port={RemotingPort(node)}",
                    $"--KvStore:DataDirectory={DataOf(node)}", $"--KvStore:HttpPort={HttpPort(node)}",
                    $"--KvStore:ConsolePort={ConsolePort(node)}", $"--KvStore:RemoveAfter={_removeAfter}",
                ],
                Folder);
        }
        else
        {
            instance.ConfigureEnvironment = variables =>
            {
                variables["CLUSTER_SEEDS"] = seeds;
                variables["CLUSTER_IP"] = $"{AddressOf(node)}";
            };
            instance.Start(settings: "kv-store.cluster { initial-nodes = 3, membership = automatic }\n"
                + (_removeAfter is { } wait ? $"kv-store.cluster.remove-after = {wait.TotalSeconds}s" : ""));
        }
        _isReady[node] = false;
        _isWanted[node] = true;
    }

    /// <summary>Takes an instance out of the load balancer, and sends it SIGTERM.</summary>
    public async Task Stop(int node)
    {
        _isWanted[node] = false;
        await Waiting.Until(() => Task.FromResult(Volatile.Read(ref _inFlight[node]) == 0), $"instance {node} is drained");
        await Children[node - 1].Stop();
    }

    /// <summary>Kills an instance while it still gets requests.</summary>
    public async Task Lose(int node)
    {
        await Children[node - 1].Kill();
        _isWanted[node] = false;
    }

    public int[] Crashed() => Array.FindAll(Wanted, node => !Children[node - 1].IsRunning);

    /// <summary>Runs the readiness check, by which the load balancer routes.</summary>
    public async Task<Response> Ready(int node)
    {
        var response = await Send(HttpMethod.Get, PortOf(node), IsBank ? "health" : "health/ready");
        _isReady[node] = response.IsSuccess;
        return response;
    }

    public Task<Response> Safe(int node) => Send(HttpMethod.Get, HttpPort(node), "health/safe");

    /// <summary>Sends a request once, to the next ready instance.</summary>
    public async Task<Response> Request(HttpMethod method, string path, string? body = null)
    {
        if (Array.FindAll(Wanted, one => _isReady[one]) is not [_, ..] ready) return new Response(null, "no instance is ready");
        var node = ready[Interlocked.Increment(ref _turn) % ready.Length];
        Interlocked.Increment(ref _inFlight[node]);
        var response = await Send(method, PortOf(node), path, body);
        Interlocked.Decrement(ref _inFlight[node]);
        if (response.Status is null) _isReady[node] = false;
        return response.IsSuccess ? response : response with { Text = $"instance {node}: {response.Text}" };
    }

    protected override IPAddress AddressOf(int node) => new([127, 0, (byte)Subnet, (byte)node]);

    private static async Task<Response> Send(HttpMethod method, int port, string path, string? body = null)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{port}/{path}");
            request.Content = body is null ? null : new StringContent(body);
            using var response = await Http.SendAsync(request);
            return new Response(response.StatusCode, (await response.Content.ReadAsStringAsync()).Trim());
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException)
        {
            return new Response(null, problem.Message);
        }
    }

    private int PortOf(int node) => IsBank ? RespPort(node) : HttpPort(node);

    internal sealed record Response(HttpStatusCode? Status, string Text)
    {
        public bool IsSuccess => (int?)Status is >= 200 and < 300;
    }
}
