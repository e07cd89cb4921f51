using System.Diagnostics;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Caches;

/// <summary>Compares the rates of a full cache with those of a bucket without a limit, in alternating rounds.</summary>
internal static class CacheSpeedPart
{
    /// <summary>So many keys that nearly every write adds one.</summary>
    private const int NewKeys = 100_000_000;

    private static readonly string[] Buckets = [CacheCluster.Plain, CacheCluster.Cache];

    public static async Task Run(CacheCluster cache, Options options)
    {
        var rounds = options.Number("rounds", 1, 100);
        var seconds = options.Number("seconds", 1, 3600);
        // Nothing is evicted yet, so every read finds its key. Both buckets are filled together, to share the engine's levels.
        var stored = cache.Capacity / 100 * 94;
        await Task.WhenAll(Buckets.Select(bucket => Task.Run(() =>
        {
            using var fill = cache.Open(CacheCluster.Writes with { Bucket = bucket, Connections = 8, Depth = 16 }, stored);
            fill.WriteEachKey();
        })));
        var reads = await Compare(cache, Workload.Concurrent with { ReadPercent = 100 }, stored, 4 * rounds, seconds: 1);
        Console.WriteLine($"| reads/s | {reads} | 0.95 |");
        var writes = await Compare(cache, CacheCluster.Writes, NewKeys, rounds, seconds);
        Console.WriteLine($"| evicting writes/s | {writes} | 0.45 |");
    }

    /// <summary>The first round is not counted. A round of evicting writes lasts until the cache is within its limit.</summary>
    private static async Task<string> Compare(CacheCluster cache, Workload load, int keys, int rounds, int seconds)
    {
        var rates = Buckets.ToDictionary(bucket => bucket, _ => new List<double>());
        for (var round = 0; round <= rounds; round++)
        {
            foreach (var bucket in round % 2 == 0 ? Buckets : Enumerable.Reverse(Buckets))
            {
                using var run = cache.Open(load with { Bucket = bucket }, keys);
                var clock = Stopwatch.StartNew();
                var operations = run.RunFor(seconds).Operations;
                if (bucket == CacheCluster.Cache && load.ReadPercent == 0) await cache.UntilWithinLimit();
                if (round > 0) rates[bucket].Add(operations / clock.Elapsed.TotalSeconds);
            }
        }
        var limited = rates[CacheCluster.Cache].Average();
        var plain = rates[CacheCluster.Plain].Average();
        var residuals = rates[CacheCluster.Cache].Zip(rates[CacheCluster.Plain], (own, other) => own - (other * limited / plain));
        var error = Math.Sqrt(residuals.Sum(residual => residual * residual) / rounds / (rounds - 1)) / plain;
        return $"{limited:N0} of {plain:N0}: {limited / plain:F2}, standard error {error:F2}";
    }
}
