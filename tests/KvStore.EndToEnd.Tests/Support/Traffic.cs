using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;

namespace KvStore.EndToEnd;

/// <summary>
/// Clients that read and write in equal shares at a fixed rate, and check every reply. Each key has one writer, whose values
/// increase. A read must return at least the value acknowledged before it began, and at most the value attempted before it ended.
/// A client whose node is down moves to the next node. Lost requests and <see cref="TransientErrors"/> are counted and
/// retried, as an application would. Any other error ends the traffic.
/// </summary>
internal sealed class Traffic : IDisposable
{
    private readonly IReadOnlyList<int> _ports;
    private readonly int _clients;
    private readonly string _prefix;
    private readonly long[] _tried;
    private readonly long[] _acknowledged;
    private readonly LoadLoop _load;
    private readonly ConcurrentDictionary<string, long> _failures = new();
    private readonly ConcurrentQueue<string> _violations = new();
    private string? _lastFailure;
    private volatile bool _isDisposed;
    private long _operations;
    private long _slowest;
    private long _stop;
    private long _lastEnded;

    private Traffic(IReadOnlyList<int> ports, int rate, int keys, int clients, string prefix)
    {
        _ports = ports;
        _clients = clients;
        _prefix = prefix;
        _tried = new long[keys];
        _acknowledged = new long[keys];
        _load = new LoadLoop(clients) { Rate = rate };
    }

    /// <summary>The number of successful operations.</summary>
    public long Operations => Interlocked.Read(ref _operations);

    /// <summary>The number of lost or refused connections.</summary>
    public long LostConnections => _failures.GetValueOrDefault("connection");

    /// <summary>Descriptions of the replies that violated a guarantee.</summary>
    public IReadOnlyCollection<string> Violations => _violations;

    /// <summary>The longest duration of an operation, including its retries, since the last report.</summary>
    public TimeSpan Slowest => TimeSpan.FromTicks(Interlocked.Read(ref _slowest));

    /// <summary>The longest period without a successful operation of any client, since the last report.</summary>
    public TimeSpan LongestStop => TimeSpan.FromTicks(Interlocked.Read(ref _stop));

    /// <param name="ports">The Redis ports, over which the clients are spread.</param>
    /// <param name="rate">The total number of operations per second.</param>
    public static Traffic Start(IReadOnlyList<int> ports, int rate, int keys, int clients = 16, string prefix = "traffic")
    {
        var traffic = new Traffic(ports, rate, keys, clients, prefix);
        traffic._load.Start(traffic.Loop);
        return traffic;
    }

    /// <summary>Waits until the given number of additional operations have succeeded.</summary>
    public Task Goes(long operations)
    {
        var goal = Operations + operations;
        return _load.Until(() => Operations >= goal, $"{goal} operations");
    }

    /// <summary>Stops the clients, and reads every key once more through one node.</summary>
    public async Task Stop(int port)
    {
        await _load.Stop();
        using var connection = await RespClient.Connect(port);
        var answers = await connection.AskAll(
            [.. Enumerable.Range(0, _tried.Length).Select(key => (string[])["GET", KeyOf(key)])]);
        for (var key = 0; key < answers.Count; key++)
        {
            var answer = answers[key];
            if (TransientErrors.Includes(answer.Error)) answer = await connection.ReadPatiently("GET", KeyOf(key));
            Check(key, answer, _acknowledged[key], _tried[key]);
        }
    }

    /// <summary>Returns a summary of the traffic so far, and resets the maximum durations.</summary>
    public string Report()
    {
        var failures = _failures.IsEmpty
            ? "none failed"
            : $"tried again: {string.Join(", ", _failures.Select(failure => $"{failure.Value} {failure.Key}"))}, "
                + $"last: {_lastFailure}";
        return $"{Operations} operations, slowest {Taken(ref _slowest)} ms, longest stop {Taken(ref _stop)} ms, "
            + $"{_violations.Count} wrong; {failures}";
    }

    public void Dispose()
    {
        _isDisposed = true;
        _ = _load.Stop();
    }

    private async Task Loop(LoadTurns turns)
    {
        var number = turns.Client;
        var random = new Random(number);
        using var api = new Api(this, number);
        while (await turns.NextAsync())
        {
            var asked = Stopwatch.GetTimestamp();
            if (random.Next(2) == 0) await Read(api, random.Next(_tried.Length));
            else await Write(api, number + _clients * random.Next((_tried.Length - number + _clients - 1) / _clients));
            Took(Stopwatch.GetElapsedTime(asked));
        }
    }

    private async Task Write(Api api, int key)
    {
        var value = Interlocked.Increment(ref _tried[key]);
        await api.Ask("SET", KeyOf(key), $"{value}");
        Interlocked.Exchange(ref _acknowledged[key], value);
    }

    private async Task Read(Api api, int key)
    {
        var acknowledged = Interlocked.Read(ref _acknowledged[key]);
        var answer = await api.Ask("GET", KeyOf(key));
        Check(key, answer, acknowledged, Interlocked.Read(ref _tried[key]));
    }

    private void Check(int key, RedisReply answer, long least, long most)
    {
        var found = answer.Text is null ? 0
            : long.TryParse(answer.Text, CultureInfo.InvariantCulture, out var number) ? number
            : long.MaxValue;
        if (found < least || found > most)
            _violations.Enqueue($"{KeyOf(key)} is {answer}; it was acknowledged up to {least} and tried up to {most}");
    }

    private void Took(TimeSpan time)
    {
        Interlocked.Increment(ref _operations);
        Raise(ref _slowest, time.Ticks);
        var now = Stopwatch.GetTimestamp();
        var before = Interlocked.Exchange(ref _lastEnded, now);
        if (before != 0) Raise(ref _stop, Stopwatch.GetElapsedTime(before, now).Ticks);
    }

    private static void Raise(ref long highest, long value)
    {
        for (var known = Interlocked.Read(ref highest); value > known; known = Interlocked.Read(ref highest))
            Interlocked.CompareExchange(ref highest, value, known);
    }

    private static long Taken(ref long highest) =>
        (long)TimeSpan.FromTicks(Interlocked.Exchange(ref highest, 0)).TotalMilliseconds;

    private string KeyOf(int key) => $"{_prefix}-{key}";

    /// <summary>A client's connection, which is replaced when it is lost.</summary>
    private sealed class Api(Traffic traffic, int number) : IDisposable
    {
        private readonly PeriodicTimer _again = new(TimeSpan.FromMilliseconds(10));
        private int _next = number;
        private RespClient? _connection;

        /// <summary>Retries a command until it succeeds, and returns the reply.</summary>
        public async Task<RedisReply> Ask(params string[] command)
        {
            for (var waited = Stopwatch.StartNew(); waited.Elapsed < Waiting.HangGuard;)
            {
                // The next test's cluster may use the same ports, and must not receive this traffic.
                ObjectDisposedException.ThrowIf(traffic._isDisposed, traffic);
                try
                {
                    _connection ??= await RespClient.Connect(traffic._ports[_next % traffic._ports.Count]);
                    var answer = await _connection.Ask(command);
                    if (answer.Error is null) return answer;
                    Assert.True(TransientErrors.Includes(answer.Error), answer.Text);
                    Failed(answer.Error, answer.Text!);
                }
                catch (Exception lost) when (lost is IOException or SocketException)
                {
                    Failed("connection", lost.Message);
                    Close();
                    _next++;
                }
                await _again.WaitForNextTickAsync();
            }
            throw new TimeoutException($"{string.Join(' ', command)} keeps failing: {traffic.Report()}");
        }

        public void Dispose()
        {
            Close();
            _again.Dispose();
        }

        private void Close()
        {
            _connection?.Dispose();
            _connection = null;
        }

        private void Failed(string how, string words)
        {
            traffic._lastFailure = words;
            traffic._failures.AddOrUpdate(how, 1, (_, count) => count + 1);
        }
    }
}
