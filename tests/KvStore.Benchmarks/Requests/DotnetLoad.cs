using System.Diagnostics;
using System.Text;
using KvStore.Benchmarks.Load;
using KvStore.Client;

namespace KvStore.Benchmarks.Requests;

/// <summary>A closed-loop load of half reads, through this build's .NET client.</summary>
internal static class DotnetLoad
{
    private const int Callers = 64;

    public static KvClient Connect(NodeGroup cluster) =>
        KvClient.ConnectAsync([cluster.Contact(1)], new KvClientOptions()).GetAwaiter().GetResult();

    public static LoadResult RunFor(KvClient client, Subject subject, int keys, int seconds)
    {
        using var load = new DotnetLoadClient(client);
        var clock = Stopwatch.StartNew();
        var value = new byte[CommandTemplate.ValueBytes];
        long done = 0, failed = 0;
        Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Call())).GetAwaiter().GetResult();
        if (failed > 0) subject.CountErrors("failed", failed);
        return new LoadResult(done, clock.Elapsed.TotalSeconds, P99: double.NaN);

        async Task Call()
        {
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                var key = Encoding.ASCII.GetBytes($"key:{Random.Shared.Next(keys):D8}");
                var hasSucceeded = Random.Shared.Next(2) == 0
                    ? !(await load.Get(key)).Value.IsEmpty
                    : (await load.Set(key, value)).Error is null;
                Interlocked.Increment(ref hasSucceeded ? ref done : ref failed);
            }
        }
    }
}
