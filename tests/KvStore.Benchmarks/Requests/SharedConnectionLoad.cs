using System.Diagnostics;
using KvStore.Benchmarks.Engine;
using StackExchange.Redis;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// A closed-loop load as a web application sends it: many callers share the one connection of StackExchange.Redis. Of their
/// operations, 50 % are GET, 38 % are SET, 10 % increment one counter, and 2 % are transactions that set two keys.
/// </summary>
internal sealed class SharedConnectionLoad(Subject subject, int keys) : IDisposable
{
    public const int Callers = 200;

    private readonly ConnectionMultiplexer _connection = ConnectionMultiplexer.Connect($"{subject.EndpointOf(client: 0)}");

    public LoadResult RunFor(int seconds)
    {
        var clock = Stopwatch.StartNew();
        var latencies = new LatencyHistogram();
        Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Call())).GetAwaiter().GetResult();
        return new LoadResult(latencies.Count, clock.Elapsed.TotalSeconds, latencies.Percentile(0.99) / 1e6);

        async Task Call()
        {
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                var began = clock.Elapsed;
                var error = await TryOperation();
                lock (latencies)
                {
                    if (error is null) latencies.Add((long)(clock.Elapsed - began).TotalNanoseconds);
                    else subject.CountErrors(error, 1);
                }
            }
        }
    }

    public void Dispose() => _connection.Dispose();

    /// <summary>Returns the kind of failure, or null.</summary>
    private async Task<string?> TryOperation()
    {
        var database = _connection.GetDatabase();
        try
        {
            switch (Random.Shared.Next(100))
            {
                case < 50:
                    return (await database.StringGetAsync(NextKey())).IsNull ? "missing values" : null;
                case < 88:
                    await database.StringSetAsync(NextKey(), NextValue());
                    return null;
                case < 98:
                    await database.StringIncrementAsync("visits");
                    return null;
                default:
                    await SetTwoKeys(database.CreateTransaction());
                    return null;
            }
        }
        catch (RedisServerException error)
        {
            return error.Message.Split(' ')[0];
        }
        catch (RedisTimeoutException)
        {
            return "timeouts";
        }
    }

    private Task<bool[]> SetTwoKeys(ITransaction transaction) => Task.WhenAll(
        transaction.StringSetAsync(NextKey(), NextValue()), transaction.StringSetAsync(NextKey(), NextValue()),
        transaction.ExecuteAsync());

    /// <summary>Returns a key of <see cref="CommandTemplate.Set"/>.</summary>
    private RedisKey NextKey() => $"key:{Random.Shared.Next(keys):D8}";

    private static RedisValue NextValue() => $"{Random.Shared.Next()}".PadRight(CommandTemplate.ValueBytes, 'x');
}
