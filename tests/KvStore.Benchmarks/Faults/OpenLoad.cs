using System.Diagnostics;
using System.Net;
using KvStore.Benchmarks.Load;

namespace KvStore.Benchmarks.Faults;

/// <summary>An open-loop load: each request is sent at its scheduled time, whether or not earlier ones have ended.</summary>
internal sealed class OpenLoad : IDisposable
{
    private readonly Stopwatch _clock = new();
    private readonly List<Request> _requests = [];
    private readonly (ConnectionPool Plain, ConnectionPool Strong)[] _pools;
    private readonly Task _scheduler;
    private volatile bool _isStopped;

    /// <summary>Starts the load on keys with the given prefix.</summary>
    public OpenLoad(IEnumerable<IPEndPoint> endpoints, string prefix, int rate)
    {
        _pools = [.. endpoints.Select(node => (new ConnectionPool(node, false, _clock), new ConnectionPool(node, true, _clock)))];
        _clock.Start();
        _scheduler = ClusterRun.OnThread(() => Task.FromResult(Schedule(prefix, rate)));
    }

    /// <summary>The seconds since the load began.</summary>
    public double Now => _clock.Elapsed.TotalSeconds;

    /// <summary>The requests, indexed by their numbers. Complete once the load is disposed.</summary>
    public IReadOnlyList<Request> Requests => _requests;

    /// <summary>Stops the load, and waits until every request has ended.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _scheduler.GetAwaiter().GetResult();
        foreach (var (plain, strong) in _pools)
        {
            plain.Dispose();
            strong.Dispose();
        }
    }

    private int Schedule(string prefix, int rate)
    {
        var random = new Random(1);
        for (var number = 0; !_isStopped; number++)
        {
            var request = Request.Choose(number, prefix, random) with { Due = (double)number / rate };
            var (plain, strong) = _pools[number / Request.Kinds % _pools.Length];
            _requests.Add(request);
            Posix.SleepUntil(_clock, request.Due);
            (request.IsStrong ? strong : plain).Send(request);
        }
        return _requests.Count;
    }
}
