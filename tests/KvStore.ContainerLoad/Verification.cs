namespace KvStore.ContainerLoad;

/// <summary>Reads the keys that <see cref="Writes"/> has listed, and prints those that lack their value.</summary>
internal static class Verification
{
    private const int Batch = 100;

    /// <summary>Returns the exit code.</summary>
    public static async Task<int> Run(Cluster cluster, string keysFile)
    {
        // The last line may be incomplete, because the writes continue.
        var keys = (await File.ReadAllTextAsync(keysFile)).Split('\n')[..^1];
        await using var redis = await cluster.ConnectRedis();
        var wrong = 0;
        foreach (var batch in keys.Chunk(Batch))
        {
            var values = await Task.WhenAll(batch.Select(key => redis.GetDatabase().StringGetAsync(key)));
            foreach (var (key, value) in batch.Zip(values).Where(read => read.Second != Cluster.ValueOf(read.First)))
            {
                Console.WriteLine($"{key} is '{value}'");
                wrong++;
            }
        }
        Console.WriteLine($"{keys.Length} keys read, {wrong} wrong");
        return wrong == 0 ? 0 : 1;
    }
}
