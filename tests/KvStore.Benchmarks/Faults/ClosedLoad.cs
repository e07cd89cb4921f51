using System.Diagnostics;
using System.Net;

namespace KvStore.Benchmarks.Faults;

/// <summary>Loads in which each connection sends its next request as soon as the previous one has ended.</summary>
internal static class ClosedLoad
{
    private const int Connections = 64;
    private const int BlockBytes = 4096, FillerBytes = 64 * 1024, MemtableBytes = 32 << 20, Replicas = 3;

    /// <summary>Runs the mix of commands at full speed, and counts the outcomes.</summary>
    public static (long Succeeded, long Failed) Run(IReadOnlyList<IPEndPoint> endpoints, int seconds)
    {
        var succeeded = 0L;
        var failed = 0L;
        OnEachConnection(new LoadLoop(Connections) { Seconds = seconds }, endpoints, (turns, plain, strong) =>
        {
            var random = new Random(turns.Client);
            for (var number = turns.Client; turns.Next(); number++)
            {
                var request = Request.Choose(number, "full", random);
                request.Send(request.IsStrong ? strong : plain);
                Interlocked.Increment(ref request.Error is null ? ref succeeded : ref failed);
            }
        });
        return (succeeded, failed);
    }

    /// <summary>
    /// Writes the load's strings, each large enough for a block of its own, and then enough other data to flush them from every
    /// node's memtable. The first access to each string then reads from disk.
    /// </summary>
    public static void PutStringsOnDisk(IReadOnlyList<IPEndPoint> endpoints, string prefix)
    {
        Fill(Request.Strings, index => Request.StringKey(prefix, index), BlockBytes);
        var fillers = (int)(1.2 * MemtableBytes / FillerBytes * endpoints.Count / Math.Min(Replicas, endpoints.Count));
        Fill(fillers, index => $"{prefix}:filler{index}", FillerBytes);

        void Fill(int count, Func<int, string> keyOf, int bytes)
        {
            var value = new string('x', bytes);
            ForEach(endpoints, count, (index, plain, _) =>
            {
                var waited = Stopwatch.StartNew();
                // A node refuses writes while its flushes are behind.
                while (plain.Call("SET", keyOf(index), value).Error is { } error)
                {
                    if (waited.Elapsed.TotalSeconds > 30) throw new IOException($"The keys could not be written: {error}");
                    Thread.Sleep(100);
                }
            });
        }
    }

    /// <summary>
    /// Calls the action for each index below the count, with a connection to the default and to the strong bucket.
    /// </summary>
    public static void ForEach(
        IReadOnlyList<IPEndPoint> endpoints, int count, Action<int, RespConnection, RespConnection> action) =>
        OnEachConnection(new LoadLoop(Connections), endpoints, (turns, plain, strong) =>
        {
            while (turns.Next() && turns.Operation < count) action((int)turns.Operation, plain, strong);
        });

    private static void OnEachConnection(
        LoadLoop load, IReadOnlyList<IPEndPoint> endpoints, Action<LoadTurns, RespConnection, RespConnection> client) =>
        load.Run(turns =>
        {
            using var plain = Request.Connect(endpoints[turns.Client % endpoints.Count], isStrong: false);
            using var strong = Request.Connect(endpoints[turns.Client % endpoints.Count], isStrong: true);
            client(turns, plain, strong);
        });
}
