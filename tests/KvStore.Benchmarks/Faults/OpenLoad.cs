using System.Net;

namespace KvStore.Benchmarks.Faults;

/// <summary>An open-loop load: each request is sent at its scheduled time, whether or not earlier ones have ended.</summary>
internal sealed class OpenLoad : IDisposable
{
    private readonly LoadLoop _scheduler;
    private readonly List<Request> _requests = [];
    private readonly (ConnectionPool Plain, ConnectionPool Strong)[] _pools;

    /// <summary>Starts the load on keys with the given prefix.</summary>
    public OpenLoad(IEnumerable<IPEndPoint> endpoints, string prefix, int rate)
    {
        _scheduler = new LoadLoop(clients: 1) { Rate = rate };
        var clock = _scheduler.Clock;
        _pools = [.. endpoints.Select(node => (new ConnectionPool(node, false, clock), new ConnectionPool(node, true, clock)))];
        _scheduler.Start(turns => Schedule(prefix, turns));
    }

    /// <summary>The seconds since the load began.</summary>
    public double Now => _scheduler.Clock.Elapsed.TotalSeconds;

    /// <summary>The requests, indexed by their numbers. Complete once the load is disposed.</summary>
    public IReadOnlyList<Request> Requests => _requests;

    /// <summary>Stops the load, and waits until every request has ended.</summary>
    public void Dispose()
    {
        _scheduler.Stop().GetAwaiter().GetResult();
        foreach (var (plain, strong) in _pools)
        {
            plain.Dispose();
            strong.Dispose();
        }
    }

    private Task Schedule(string prefix, LoadTurns turns)
    {
        var random = new Random(1);
        for (var number = 0; turns.Next(); number++)
        {
            var request = Request.Choose(number, prefix, random) with { Due = turns.Due };
            var (plain, strong) = _pools[number / Request.Kinds % _pools.Length];
            _requests.Add(request);
            (request.IsStrong ? strong : plain).Send(request);
        }
        return Task.CompletedTask;
    }
}
