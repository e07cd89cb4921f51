using KvStore.Benchmarks.Load;

namespace KvStore.Benchmarks.Caches;

/// <summary>Reads Zipfian keys and writes each miss, beside an exact LRU cache. The first half only fills the caches.</summary>
internal static class HitRatePart
{
    public static async Task Run(CacheCluster cache, Options options)
    {
        var keys = 10 * cache.Capacity;
        var half = 7 * cache.Capacity;
        var hits = 0;
        var chooser = new KeyChooser(keys, isZipfian: true, KeyChooser.Zeta(keys), seed: 1);
        var trace = Enumerable.Range(0, 2 * half).Select(_ => chooser.Next()).ToArray();
        var (rate, sizes) = await cache.Paced(trace.Length, 4 * options.Number("rate", 1, 100_000), async (client, first) =>
        {
            var names = trace.Skip(first).Take(CacheCluster.Depth).Select(CacheCluster.KeyOf).ToList();
            var replies = await client.AskAll(names.ConvertAll(name => new[] { "GET", name }));
            var misses = names.Where((_, i) => !cache.IsDone(replies[i]) || replies[i].Text is null).ToList();
            if (first >= half) Interlocked.Add(ref hits, names.Count - misses.Count);
            foreach (var reply in await client.AskAll(misses.ConvertAll(name => new[] { "SET", name, CacheCluster.NewValue() })))
                cache.IsDone(reply);
        });
        var measured = (double)hits / half;
        var exact = (double)ExactHits(trace, cache.Capacity, half) / half;
        Console.WriteLine($"| reads/s | {rate:N0} | |");
        Console.WriteLine($"| mean size | {sizes.Skip(sizes.Count / 2).Average():P1} | |");
        Console.WriteLine($"| hit rate, and that of exact LRU | {measured:P1}, {exact:P1} | within 5 points |");
    }

    private static int ExactHits(long[] trace, int capacity, int countedFrom)
    {
        var lastUse = new Dictionary<long, int>();
        var oldest = 0;
        var hits = 0;
        foreach (var (now, key) in trace.Index())
        {
            if (now >= countedFrom && lastUse.ContainsKey(key)) hits++;
            lastUse[key] = now;
            for (; lastUse.Count > capacity; oldest++)
            {
                if (lastUse[trace[oldest]] == oldest) lastUse.Remove(trace[oldest]);
            }
        }
        return hits;
    }
}
