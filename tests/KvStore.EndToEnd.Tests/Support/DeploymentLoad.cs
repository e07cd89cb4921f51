using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;

namespace KvStore.EndToEnd;

/// <summary>
/// The probes of a <see cref="Deployment"/>, and clients that alternate between a new write and a read of an earlier one. A
/// client waits for each reply, and repeats nothing. Standalone nodes get keys in a default and a strong bucket.
/// </summary>
/// <param name="deployment">The instances.</param>
/// <param name="isSteady">Sends ten requests a second from so many clients that a stalled request does not lower the rate.
/// Otherwise two clients send up to a hundred.</param>
/// <param name="report">Receives the failures.</param>
internal sealed class DeploymentLoad(Deployment deployment, bool isSteady, Action<string> report) : IAsyncDisposable
{
    private const int Accounts = 64, MaxReported = 200;

    private readonly LoadLoop _clients = isSteady ? new(100) { Rate = 5 } : new(2);
    private readonly LoadLoop _probes = new(Deployment.MaxInstances);
    private readonly ConcurrentDictionary<int, bool> _isAcknowledged = [];
    private int _writes, _requests, _failures;

    /// <summary>Whether requests are left out of the counts. Acknowledged writes are checked all the same.</summary>
    public bool IsOutageExpected { get; set; }

    public int Requests => _requests;

    public int Failures => _failures;

    public async Task Start()
    {
        if (!deployment.IsBank) await deployment.Api(1).Put("buckets/strong?policy=strong");
        _probes.Start(turns => Probe(turns.Client + 1));
        _clients.Start(Run);
    }

    /// <summary>Stops the clients, checks every write, and returns the number of keys or events that exist.</summary>
    public async Task<int> Verify()
    {
        await _clients.Stop();
        var found = new ConcurrentBag<int>();
        await Parallel.ForAsync(0, deployment.IsBank ? Accounts : _writes, async (number, _) =>
        {
            var response = await deployment.Request(HttpMethod.Get, PathOf(number) + (deployment.IsBank ? "/deposits" : ""));
            if (response.Status == HttpStatusCode.NotFound) return;
            Assert.True(response.IsSuccess, $"{PathOf(number)}: {response}");
            using var json = JsonDocument.Parse(response.Text);
            if (!deployment.IsBank) found.Add(json.RootElement.GetInt32());
            else foreach (var deposit in json.RootElement.EnumerateArray()) found.Add(NumberOf(deposit));
        });
        Assert.Empty(_isAcknowledged.Where(write => write.Value).Select(write => write.Key).Except(found));
        Assert.Distinct(found);
        return found.Count;

        static int NumberOf(JsonElement deposit) => deposit.GetProperty("amount").GetInt32() - 1;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Stop(), _probes.Stop());

    private string PathOf(int number) => deployment.IsBank
        ? $"accounts/{number % Accounts}"
        : $"v1/buckets/{(number % 2 == 0 ? "default" : "strong")}/keys/k{number}";

    private async Task Probe(int node)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (!_probes.IsStopped && await pace.WaitForNextTickAsync())
            if (deployment.Wanted.Contains(node)) await deployment.Ready(node);
    }

    private async Task Run(LoadTurns turns)
    {
        var random = new Random(turns.Client);
        var written = new List<int>();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(40));
        while (await turns.NextAsync() && await pace.WaitForNextTickAsync())
        {
            var number = Interlocked.Increment(ref _writes) - 1;
            var path = PathOf(number) + (deployment.IsBank ? $"/deposits/d{number}?amount={number + 1}" : "");
            _isAcknowledged[number] = await Send(HttpMethod.Put, path, deployment.IsBank ? null : $"{number}");
            if (_isAcknowledged[number]) written.Add(number);
            if (written.Count > 0) await Send(HttpMethod.Get, PathOf(written[random.Next(written.Count)]), body: null);
        }
    }

    private async Task<bool> Send(HttpMethod method, string path, string? body)
    {
        var wasExpected = IsOutageExpected;
        var response = await deployment.Request(method, path, body);
        if (wasExpected || IsOutageExpected) return response.IsSuccess;
        Interlocked.Increment(ref _requests);
        if (!response.IsSuccess && Interlocked.Increment(ref _failures) <= MaxReported)
            report($"  failed: {method} {path}: {(int?)response.Status} {response.Text}");
        return response.IsSuccess;
    }
}
