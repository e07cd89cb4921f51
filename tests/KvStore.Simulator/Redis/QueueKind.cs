namespace KvStore.Simulator.Redis;

/// <summary>The commands of one kind of job queue.</summary>
/// <param name="Name">Its blocking command.</param>
/// <param name="Push">Returns the command that adds the job with a number. The job's name is <c>job</c> and that number.</param>
/// <param name="Take">Returns the command that waits for a job for some seconds, or without a limit for 0.</param>
internal sealed record QueueKind(string Name, Func<int, string> Push, Func<int, string> Take)
{
    public static IReadOnlyList<QueueKind> All { get; } =
    [
        new("BLPOP", job => $"RPUSH queue{job % 2} job{job}", seconds => $"BLPOP queue0 queue1 {seconds}"),
        new("BZPOPMIN", job => $"ZADD ranked {job} job{job}", seconds => $"BZPOPMIN ranked {seconds}"),
        new("BLMOVE", job => $"RPUSH {{work}}new job{job}", seconds => $"BLMOVE {{work}}new {{work}}taken LEFT RIGHT {seconds}")
        {
            ListTaken = "LRANGE {work}taken 0 -1",
        },
        new(
            "XREADGROUP", job => $"XADD stream * name job{job}",
            seconds => $"XREADGROUP GROUP workers any COUNT 1 BLOCK {1000 * seconds} STREAMS stream >")
        {
            Create = "XGROUP CREATE stream workers 0 MKSTREAM",
            ListTaken = "XREADGROUP GROUP workers any STREAMS stream 0",
        },
    ];

    public string? Create { get; init; }

    /// <summary>The command that lists the jobs that were taken, if the queue keeps them.</summary>
    public string? ListTaken { get; init; }

    public static string[] JobsIn(RedisReply reply) =>
        [.. reply.Texts.Where(text => text.StartsWith("job", StringComparison.Ordinal))];
}
