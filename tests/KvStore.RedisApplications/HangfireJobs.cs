using Hangfire;
using Hangfire.Logging;
using Hangfire.Redis.StackExchange;
using Hangfire.States;
using StackExchange.Redis;

namespace KvStore.RedisApplications;

/// <summary>A Hangfire worker and producer. JobQueue in the end-to-end tests describes their output.</summary>
public static class HangfireJobs
{
    private const int Window = 20;

    /// <summary>The job. Hangfire runs only public methods.</summary>
    public static long Square(long n)
    {
        Console.WriteLine($"ran {n}");
        return n * n;
    }

    internal static async Task Work(string address, string queue)
    {
        using var server = new BackgroundJobServer(new BackgroundJobServerOptions { Queues = [queue] }, Connect(address));
        await InputClosed();
    }

    internal static async Task Produce(string address, string queue)
    {
        var storage = Connect(address);
        var stopped = InputClosed();
        var pending = new Queue<(long N, string Id)>();
        var client = new BackgroundJobClient(storage);
        for (var next = 0L; !stopped.IsCompleted; next++)
        {
            var n = next;
            try
            {
                pending.Enqueue((n, client.Create(() => Square(n), new EnqueuedState(queue))));
                Console.WriteLine($"added {n}");
            }
            catch (BackgroundJobClientException error)
            {
                Console.WriteLine($"error {error.GetBaseException().Message}");
            }
            if (pending.Count > Window) await Finish(storage, pending.Dequeue());
        }
        foreach (var job in pending) await Finish(storage, job);
        var left = storage.GetMonitoringApi().GetStatistics();
        if (left.Enqueued + left.Processing + left.Scheduled + left.Failed > 0)
            throw new InvalidOperationException("Some jobs are still enqueued, processing, scheduled or failed.");
    }

    private static RedisStorage Connect(string address)
    {
        GlobalConfiguration.Configuration.UseColouredConsoleLogProvider(LogLevel.Warn);
        return new RedisStorage(address);
    }

    private static Task InputClosed() => Console.OpenStandardInput().CopyToAsync(Stream.Null);

    private static async Task Finish(RedisStorage storage, (long N, string Id) job)
    {
        try
        {
            using var connection = storage.GetConnection();
            Hangfire.Storage.StateData? state = null;
            await Polling.Until(
                () => (state = connection.GetStateData(job.Id))?.Name == SucceededState.StateName, $"job {job.N} succeeds");
            var result = state!.Data["Result"];
            Console.WriteLine(result == $"{job.N * job.N}" ? $"finished {job.N}" : $"wrong job {job.N} returned {result}");
        }
        catch (Exception error) when (error is RedisException or TimeoutException)
        {
            Console.WriteLine($"error {error.Message}");
        }
    }
}
