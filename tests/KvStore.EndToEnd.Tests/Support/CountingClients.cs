using System.Collections.Concurrent;
using StackExchange.Redis;

namespace KvStore.EndToEnd;

/// <summary>
/// StackExchange.Redis connections that increment the same keys of one bucket and record the replies. There are enough keys for
/// every node to be the leader of some. Used by one test.
/// </summary>
internal sealed class CountingClients
{
    private const int Keys = 16;

    private readonly (string Key, ConcurrentBag<long> Told, ConcurrentBag<string> Errors)[] _counters;
    private readonly LoadLoop _load;
    private readonly string _bucket;
    private readonly int _port;

    /// <summary>Starts one client per port. The nodes at these ports must stay up.</summary>
    public CountingClients(int[] ports, string bucket, string prefix)
    {
        _bucket = bucket;
        _port = ports[0];
        _counters = [.. Enumerable.Range(0, Keys)
            .Select(key => ($"{prefix}-{key}", new ConcurrentBag<long>(), new ConcurrentBag<string>()))];
        _load = new LoadLoop(ports.Length);
        _load.Start(turns => Count(ports[turns.Client], turns));
    }

    /// <summary>The errors received so far.</summary>
    public List<string> Errors => [.. _counters.SelectMany(counter => counter.Errors)];

    /// <summary>Waits until every key has been incremented the given number of additional times.</summary>
    public Task Go(int steps)
    {
        var before = _counters.Select(counter => counter.Told.Count).ToList();
        return _load.Until(
            () => _counters.Zip(before).All(pair => pair.First.Told.Count >= pair.Second + steps),
            $"every key of {_bucket} is counted {steps} times more");
    }

    /// <summary>
    /// Stops the clients. Checks that no value was returned twice, and that each key holds its acknowledged increments plus at
    /// most those with an unknown outcome.
    /// </summary>
    public async Task<(int Steps, List<string> Errors)> StopAndCheck()
    {
        await _load.Stop();
        using var redis = await RespClient.Connect(_port);
        await redis.Ask("KV.USE", _bucket);
        foreach (var (key, told, errors) in _counters)
        {
            Assert.Distinct(told);
            var total = long.Parse((await redis.ReadPatiently("GET", key)).Text!, provider: null);
            Assert.InRange(total, told.Max(), told.Count + errors.Count(TransientErrors.IsUnknown));
        }
        return (_counters.Sum(counter => counter.Told.Count), Errors);
    }

    private async Task Count(int port, LoadTurns turns)
    {
        await using var redis = await Connect(port);
        while (await turns.NextAsync())
        {
            await Task.WhenAll(_counters.Select(async counter =>
            {
                try
                {
                    counter.Told.Add(await redis.GetDatabase().StringIncrementAsync(counter.Key));
                }
                catch (RedisServerException e) when (TransientErrors.Includes(e.Message))
                {
                    counter.Errors.Add(e.Message);
                }
            }));
        }
    }

    private async Task<ConnectionMultiplexer> Connect(int port)
    {
        var limit = (int)Waiting.HangGuard.TotalMilliseconds;
        var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},connectTimeout={limit},asyncTimeout={limit}");
        await redis.GetDatabase().ExecuteAsync("KV.USE", _bucket);
        return redis;
    }
}
