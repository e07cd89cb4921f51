namespace KvStore.EndToEnd;

/// <summary>A job queue written for Redis, and the program that uses it.</summary>
/// <param name="Command">Starts the program. Its further arguments are worker or producer, the port and the queue's name.</param>
/// <param name="KeyOf">Returns the key that holds the waiting jobs of a queue.</param>
/// <param name="MayRepeat">Whether the library promises only to run a job at least once.</param>
internal sealed record QueueLibrary(string Name, string[] Command, Func<string, string> KeyOf, bool MayRepeat)
{
    /// <summary>Debian's interpreter. KV_TEST_PYTHON names another one, with other releases of Celery and RQ.</summary>
    private static readonly string Python = Environment.GetEnvironmentVariable("KV_TEST_PYTHON") ?? "/usr/bin/python3";

    public static QueueLibrary Hangfire { get; } =
        new("Hangfire", ["dotnet", Programs.RedisApplications, "hangfire"], queue => $"{{hangfire}}:queue:{queue}", true);

    public static IReadOnlyList<QueueLibrary> All { get; } =
    [
        new("BullMQ", ["node", Programs.NodeScript("queue-bullmq.mjs")], queue => $"{{{queue}}}:{queue}:wait", true),
        new("Sidekiq", ["ruby", Source("queue-sidekiq.rb")], queue => $"queue:{queue}", true),
        new("Celery", [Python, "-B", Source("queue_celery.py")], queue => queue, false),
        new("RQ", [Python, "-B", Source("queue_rq.py")], queue => $"rq:queue:{queue}", false),
        Hangfire,
    ];

    public static string Source(string name) =>
        Path.Combine(Programs.Root, "tests", "KvStore.EndToEnd.Tests", "RealClients", name);
}
