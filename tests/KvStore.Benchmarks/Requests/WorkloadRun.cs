using System.Diagnostics;
using System.Net;
using KvStore.Benchmarks.Engine;
using KvStore.Benchmarks.Load;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Runs one <see cref="Workload"/> once, on the calling thread. The load takes its CPU time from the servers that it measures, so
/// a request costs no task, no allocation and no switch between threads.
/// </summary>
internal sealed class WorkloadRun : IDisposable
{
    private readonly Workload _workload;
    private readonly int _keys;
    private readonly LatencyHistogram _latencies = new();
    private readonly LoadConnection[] _connections;
    private readonly KeyChooser? _zipfianKeys;
    private BenchRandom _random = new((ulong)Stopwatch.GetTimestamp());
    private int _nextKey;

    /// <summary>Opens the connections, to each endpoint in turn.</summary>
    public WorkloadRun(IReadOnlyList<IPEndPoint> endpoints, Workload workload, int keys, Action<string> onError)
    {
        _workload = workload;
        _keys = keys;
        if (workload.IsZipfian) _zipfianKeys = new KeyChooser(keys, isZipfian: true, KeyChooser.Zeta(keys), _random.Next());
        _connections = new LoadConnection[workload.Connections];
        for (var i = 0; i < _connections.Length; i++)
        {
            _connections[i] = new LoadConnection(endpoints[i % endpoints.Count], workload.Depth, _latencies, onError);
            _connections[i].Prepare(workload.Bucket, workload.Login);
        }
    }

    /// <summary>Sends operations on random keys, and waits for the last replies.</summary>
    public LoadResult RunFor(int seconds)
    {
        var end = Stopwatch.GetTimestamp() + seconds * Stopwatch.Frequency;
        return Run(connection => Stopwatch.GetTimestamp() < end && AddRandomOperations(connection));
    }

    /// <summary>Sends a number of pipelines, whose operations depend only on the seed.</summary>
    public void RunPipelines(int count, ulong seed)
    {
        _random = new BenchRandom(seed);
        Run(connection => count-- > 0 && AddRandomOperations(connection));
    }

    public LoadResult WriteEachKey() => Run(AddNextKeys);

    public void Dispose()
    {
        foreach (var connection in _connections) connection.Dispose();
    }

    /// <param name="addPipeline">Adds the next operations to a connection, or returns false if there are none.</param>
    private LoadResult Run(Func<LoadConnection, bool> addPipeline)
    {
        var seconds = PolledLoad.Run(
            Array.ConvertAll(_connections, connection => connection.Socket), i => SendNext(_connections[i]),
            i => _connections[i].Receive());
        return new LoadResult(_latencies.Count, seconds, _latencies.Percentile(0.99) / 1e6);

        bool SendNext(LoadConnection connection)
        {
            if (!addPipeline(connection)) return false;
            connection.Send();
            return true;
        }
    }

    private bool AddRandomOperations(LoadConnection connection)
    {
        for (var i = 0; i < _workload.Depth; i++)
        {
            var command = _random.Below(100) < _workload.ReadPercent ? _workload.Read : _workload.Write;
            var key = _zipfianKeys?.Next() ?? _random.Below(_keys);
            connection.Add(command, (int)key, _random.Next());
        }
        return true;
    }

    private bool AddNextKeys(LoadConnection connection)
    {
        var count = Math.Min(_workload.Depth, _keys - _nextKey);
        for (var i = 0; i < count; i++) connection.Add(_workload.Write, _nextKey++, _random.Next());
        return count > 0;
    }
}
