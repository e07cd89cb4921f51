using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using KvStore.Benchmarks.Engine;
using KvStore.Benchmarks.Load;

namespace KvStore.Benchmarks.Capacity;

/// <summary>Half reads and half writes of sessions with zipfian keys, over 64 connections.</summary>
internal sealed class SessionLoad(IReadOnlyList<IPEndPoint> endpoints, int keys)
{
    private const int Connections = 64;

    private readonly double _zeta = KeyChooser.Zeta(keys);
    private long _expiring;

    /// <summary>If not null, every second write creates a new key that expires after this many seconds.</summary>
    public int? ExpirySeconds { get; init; }

    public Result Run(int seconds, double rate = 0)
    {
        var clock = Stopwatch.StartNew();
        return RunUntil(() => clock.Elapsed.TotalSeconds >= seconds, rate);
    }

    /// <param name="isOver">Ends the load.</param>
    /// <param name="rate">Operations per second, timed from when each was due; 0 for no limit.</param>
    public Result RunUntil(Func<bool> isOver, double rate)
    {
        var load = new LoadLoop(Connections) { Rate = rate };
        var all = new LatencyHistogram();
        var errors = 0L;
        var slowest = new ConcurrentDictionary<int, int>();
        load.Run(turns =>
        {
            using var connection = new RespConnection(endpoints[turns.Client % endpoints.Count]);
            var latencies = new LatencyHistogram();
            var random = new Random();
            var chooser = new KeyChooser(keys, isZipfian: true, _zeta, (ulong)random.NextInt64());
            while (!isOver() && turns.Next())
            {
                if (Send(connection, Sessions.Key(chooser.Next()), random)) latencies.Add(turns.LatencyNanoseconds);
                else Interlocked.Increment(ref errors);
                var second = (int)turns.Due;
                var milliseconds = (int)(turns.LatencyNanoseconds / 1_000_000);
                if (milliseconds > slowest.GetValueOrDefault(second)) slowest[second] = milliseconds;
            }
            lock (all) all.Add(latencies);
        });
        return new Result(
            all.Count / load.Clock.Elapsed.TotalSeconds, all.Percentile(0.99) / 1e6, errors,
            [.. slowest.OrderBy(second => second.Key).Select(second => second.Value)], all);
    }

    /// <summary>Returns whether the operation succeeded. Every key has been written, so a GET must find it.</summary>
    private bool Send(RespConnection connection, string key, Random random) => random.Next(4) switch
    {
        < 2 => connection.Call("GET", key) is { Error: null, Value.IsEmpty: false },
        2 when ExpirySeconds is { } seconds => connection.Call(
            "SET", $"visit:{Interlocked.Increment(ref _expiring)}", Sessions.Value(random), "EX", $"{seconds}").Error is null,
        _ => connection.Call("SET", key, Sessions.Value(random)).Error is null,
    };

    /// <param name="Rate">Successful operations per second.</param>
    /// <param name="P99">In milliseconds.</param>
    /// <param name="Slowest">About the highest latency in each second, in milliseconds.</param>
    /// <param name="All">All latencies.</param>
    internal sealed record Result(double Rate, double P99, long Errors, IReadOnlyList<int> Slowest, LatencyHistogram All);
}
