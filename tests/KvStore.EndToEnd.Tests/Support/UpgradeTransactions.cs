using System.Collections.Concurrent;

namespace KvStore.EndToEnd;

/// <summary>
/// Runs transactions across partitions at every node during an upgrade. Each increments two keys of its own, which show how often
/// its parts were applied, and writes a shared key, on which the reservations of both releases meet.
/// </summary>
internal sealed class UpgradeTransactions : IAsyncDisposable
{
    private const int SharedKeys = 4;

    private readonly ConcurrentDictionary<int, Expected> _sent = new();
    private readonly PeriodicTimer[] _paces;
    private readonly ReconnectingClients _clients;
    private bool _isStopped;
    private int _last;

    public UpgradeTransactions(int[] ports)
    {
        _paces = Array.ConvertAll(ports, _ => new PeriodicTimer(TimeSpan.FromMilliseconds(TestLength.Of(50, 10))));
        _clients = new ReconnectingClients(ports, ports.Length, Send);
    }

    private enum Expected
    {
        AllOrNothing,
        Nothing,
        All,
    }

    public Task Go(int transactions) => _clients.Go(transactions);

    /// <summary>Reads every key, which also shows that none stays reserved. Returns a summary.</summary>
    public async Task<string> StopAndCheck(int port)
    {
        await DisposeAsync();
        using var redis = await RespClient.Connect(port);
        foreach (var chunk in _sent.ToArray().Chunk(100))
        {
            RedisReply read = null!;
            string[] command = ["MGET", .. chunk.SelectMany(sent => KeysOf(sent.Key))];
            await Waiting.Until(async () => (read = await redis.Ask(command)).Error is null, "no key is reserved");
            foreach (var ((number, expected), values) in chunk.Zip(read.Items.Chunk(3)))
                Assert.True(
                    (expected, values[0].Text, values[1].Text) is (Expected.All or Expected.AllOrNothing, "1", "1")
                    or (Expected.Nothing or Expected.AllOrNothing, null, null),
                    $"transaction {number} has left {values[0]} and {values[1]}; expected: {expected}");
        }
        return $"transactions: {string.Join(", ", _sent.Values.CountBy(expected => expected))}";
    }

    public async ValueTask DisposeAsync()
    {
        if (_isStopped) return;
        _isStopped = true;
        foreach (var pace in _paces) pace.Dispose();
        await _clients.DisposeAsync();
    }

    private static string[] KeysOf(int number) => [$"debit:{number}", $"credit:{number}", $"latest:{number % SharedKeys}"];

    private async Task<bool> Send(RespClient redis, int client)
    {
        await _paces[client].WaitForNextTickAsync();
        var number = Interlocked.Increment(ref _last);
        var keys = KeysOf(number);
        _sent[number] = Expected.AllOrNothing;
        var replies = await redis.AskAll([["MULTI"], ["INCR", keys[0]], ["INCR", keys[1]], ["SET", keys[2], "v"], ["EXEC"]]);
        if (replies.Select(reply => reply.Error).FirstOrDefault(text => text is not null) is { } error)
        {
            Assert.True(TransientErrors.Includes(error), error);
            if (TransientErrors.IsNotDone(error)) _sent[number] = Expected.Nothing;
            return false;
        }
        Assert.Equal("[:1, :1, +OK]", $"{replies[^1]}");
        _sent[number] = Expected.All;
        return true;
    }
}
