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
        var clock = Stopwatch.StartNew();
        var slowest = new ConcurrentDictionary<int, int>();
        var loops = Threads.Run(Connections, number => Loop(number, clock, isOver, rate, slowest));
        var all = new LatencyHistogram();
        foreach (var loop in loops) all.Add(loop.Latencies);
        return new Result(
            all.Count / clock.Elapsed.TotalSeconds, all.Percentile(0.99) / 1e6, loops.Sum(loop => loop.Errors),
            [.. slowest.OrderBy(second => second.Key).Select(second => second.Value)]);
    }

    private (LatencyHistogram Latencies, long Errors) Loop(
        int number, Stopwatch clock, Func<bool> isOver, double rate, ConcurrentDictionary<int, int> slowest)
    {
        using var connection = new RespConnection(endpoints[number % endpoints.Count]);
        var (latencies, errors, random) = (new LatencyHistogram(), 0L, new Random());
        var chooser = new KeyChooser(keys, isZipfian: true, _zeta, (ulong)random.NextInt64());
        for (long sent = number; !isOver(); sent += Connections)
        {
            var due = rate == 0 ? clock.Elapsed.TotalSeconds : sent / rate;
            Faults.Posix.SleepUntil(clock, due);
            if (!Send(connection, Sessions.Key(chooser.Next()), random)) errors++;
            else latencies.Add((long)(1e9 * (clock.Elapsed.TotalSeconds - due)));
            var milliseconds = (int)(1000 * (clock.Elapsed.TotalSeconds - due));
            if (milliseconds > slowest.GetValueOrDefault((int)due)) slowest[(int)due] = milliseconds;
        }
        return (latencies, errors);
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
    internal sealed record Result(double Rate, double P99, long Errors, IReadOnlyList<int> Slowest);
}
