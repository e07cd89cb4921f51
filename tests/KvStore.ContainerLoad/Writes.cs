using KvStore.Client;

namespace KvStore.ContainerLoad;

/// <summary>
/// Writes new keys through the Redis port and the .NET client, until the file /tmp/stop exists. The acknowledged keys go to the
/// standard output, and the failures to the standard error.
/// </summary>
internal static class Writes
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public static async Task Run(Cluster cluster)
    {
        await using var redis = await cluster.ConnectRedis();
        KvClient? client = null;
        await Task.WhenAll(Repeat("redis", WriteRedis), Repeat("dotnet", WriteDotnet));
        await Console.Error.WriteLineAsync("stopped");

        Task WriteRedis(string key) => redis.GetDatabase().StringSetAsync(key, Cluster.ValueOf(key));

        // The Service of release 0.4.0 lacks this client's port, so it can connect only after the upgrade.
        async Task WriteDotnet(string key)
        {
            client ??= await cluster.ConnectDotnet();
            await client.Bucket<string>().SetAsync(key, Cluster.ValueOf(key));
        }
    }

    private static async Task Repeat(string client, Func<string, Task> write)
    {
        using var timer = new PeriodicTimer(Interval);
        for (var number = 0; !File.Exists("/tmp/stop"); number++)
        {
            await timer.WaitForNextTickAsync();
            var key = $"{client}:{number}";
            try
            {
                await write(key);
                Console.WriteLine(key);
            }
            catch (Exception failure)
            {
                await Console.Error.WriteLineAsync($"{DateTime.UtcNow:HH:mm:ss} {key}: {failure.Message.Split(',', '\n')[0]}");
            }
        }
    }
}
