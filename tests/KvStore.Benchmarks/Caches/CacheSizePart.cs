using System.Collections.Concurrent;

namespace KvStore.Benchmarks.Caches;

/// <summary>Writes a multiple of the limit at a fixed rate, and then checks the value of every remaining key.</summary>
internal static class CacheSizePart
{
    private const int MarkLength = 12, Round = CacheCluster.Clients * CacheCluster.Depth;

    public static async Task Run(CacheCluster cache, Options options)
    {
        var writes = options.Number("times", 1, 90) * cache.Capacity;
        var wanted = options.Number("rate", 1, 100_000);
        // The start of each key's last value; empty after an error.
        var marks = new ConcurrentDictionary<string, string>();
        var (rate, sizes) = await cache.Paced(writes, wanted, async (client, first) =>
        {
            // One write replaces a value of the same connection, which may be old enough for eviction.
            var earlier = first + 1 - (Round * Random.Shared.Next(1 + (Math.Min(first, cache.Capacity) / Round)));
            var commands = Enumerable.Range(first + 1, CacheCluster.Depth - 1).Append(earlier)
                .Select(key => new[] { "SET", CacheCluster.KeyOf(key), CacheCluster.NewValue() }).ToList();
            foreach (var (command, reply) in commands.Zip(await client.AskAll(commands)))
                marks[command[1]] = cache.IsDone(reply) ? command[2][..MarkLength] : "";
        });
        Console.WriteLine($"| writes/s, of {writes:N0} writes | {rate:N0} | {wanted:N0} |");
        Console.WriteLine($"| largest size | {sizes.Max():P1} | below 115 % |");
        Console.WriteLine($"| smallest size in the second half | {sizes.Skip(sizes.Count / 2).Min():P1} | |");
        var (found, overwritten) = await ReadAll(cache, marks);
        Console.WriteLine($"| size of the values read afterwards | {(double)found / cache.Capacity:P1} | |");
        Console.WriteLine($"| overwritten values among them | {overwritten:N0} | 0 |");
    }

    private static async Task<(int Found, int Overwritten)> ReadAll(
        CacheCluster cache, ConcurrentDictionary<string, string> marks)
    {
        using var client = await cache.Connect(1);
        var cursor = "0";
        var found = 0;
        var overwritten = 0;
        do
        {
            var page = await client.Ask("SCAN", cursor, "COUNT", "1000");
            if (page.Error is not null) throw new IOException($"SCAN has failed: {page}");
            var commands = page.Items[1].Items.Select(key => new[] { "GET", key.Text! }).ToList();
            foreach (var (command, reply) in commands.Zip(await client.AskAll(commands)))
            {
                if (!cache.IsDone(reply) || reply.Text is not { } value) continue;
                found++;
                if (!value.StartsWith(marks[command[1]], StringComparison.Ordinal)) overwritten++;
            }
            cursor = page.Items[0].Text!;
        }
        while (cursor != "0");
        return (found, overwritten);
    }
}
