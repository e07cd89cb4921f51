using System.Collections.Concurrent;
using System.Globalization;

namespace KvStore.EndToEnd;

/// <summary>
/// Sends pipelines to every node during an upgrade. Each pushes to a few lists of its own in turn, and increments a shared
/// counter, on which the pipelines of all nodes meet. Both releases keep the order of one key's commands.
/// </summary>
internal sealed class UpgradePipelines : IAsyncDisposable
{
    private const int Lists = 3, Elements = 4;
    private const string Counter = "pipelines";

    private static readonly string[] Pushed = [.. Enumerable.Range(1, Elements).Select(element => $"{element}")];

    private readonly ConcurrentBag<int> _acknowledged = [];
    private readonly PeriodicTimer[] _paces;
    private readonly ReconnectingClients _clients;
    private bool _isStopped;
    private int _last;

    public UpgradePipelines(int[] ports)
    {
        _paces = Array.ConvertAll(ports, _ => new PeriodicTimer(TimeSpan.FromMilliseconds(TestLength.Of(100, 20))));
        _clients = new ReconnectingClients(ports, ports.Length, Send);
    }

    public Task Go(int pipelines) => _clients.Go(pipelines);

    /// <summary>Reads the lists of every acknowledged pipeline. Returns a summary.</summary>
    public async Task<string> StopAndCheck(int port)
    {
        await DisposeAsync();
        using var redis = await RespClient.Connect(port);
        foreach (var list in _acknowledged.SelectMany(ListsOf))
            Assert.Equal(Pushed, (await redis.Ask("LRANGE", list, "0", "-1")).Items.Select(element => element.Text));
        var counter = await redis.Ask("GET", Counter);
        Assert.InRange(int.Parse(counter.Text!, CultureInfo.InvariantCulture), _acknowledged.Count, _last);
        return $"pipelines: {_acknowledged.Count} of {_last} acknowledged";
    }

    public async ValueTask DisposeAsync()
    {
        if (_isStopped) return;
        _isStopped = true;
        foreach (var pace in _paces) pace.Dispose();
        await _clients.DisposeAsync();
    }

    private static IEnumerable<string> ListsOf(int number) =>
        Enumerable.Range(0, Lists).Select(list => $"pushed:{number}:{list}");

    private async Task<bool> Send(RespClient redis, int client)
    {
        await _paces[client].WaitForNextTickAsync();
        var number = Interlocked.Increment(ref _last);
        string[][] pushes = [.. Pushed.SelectMany(_ => ListsOf(number), (element, list) => new[] { "RPUSH", list, element })];
        var replies = await redis.AskAll([.. pushes, ["INCR", Counter]]);
        string[] errors = [.. replies.Select(reply => reply.Error).OfType<string>()];
        Assert.All(errors, error => Assert.True(TransientErrors.Includes(error), error));
        if (errors.Length > 0) return false;

        // A push replies with the length of its list, which is its element.
        Assert.Equal(pushes.Select(push => $":{push[2]}"), replies.Take(pushes.Length).Select(reply => $"{reply}"));
        _acknowledged.Add(number);
        return true;
    }
}
