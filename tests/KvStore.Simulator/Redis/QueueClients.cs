using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis;

/// <summary>
/// The producers and the blocked workers of a job queue. No job is delivered twice. A job is lost only with the reply to a
/// worker, and never if the queue keeps taken jobs. No timeout ends early, and no worker stays blocked beside a job.
/// </summary>
internal sealed class QueueClients(RedisCluster cluster, string bucket, QueueKind kind) : IRedisWorkload
{
    private const int TimeoutSeconds = 1;

    /// <summary>The bounds of a timeout: a node's clock may drift, and an attempt that is running ends first.</summary>
    private static readonly TimeSpan Earliest = TimeSpan.FromSeconds(0.999 * TimeoutSeconds), Latest = 2 * Earliest;

    private readonly Ledger _jobs = new($"{kind.Name} in {bucket}");
    private readonly TaskCompletionSource _end = new();
    private readonly List<string> _delivered = [], _violations = [];
    private Task _workers = Task.CompletedTask;
    private int _lostReplies;

    public int Operations { get; private set; }

    public async Task Start()
    {
        if (kind.Create is { } create) await cluster.Ask(bucket, create);
        _workers = Task.WhenAll(Work(_end.Task, seconds: 0), Work(_end.Task, seconds: 0));
    }

    public Task Run(Task until) => Task.WhenAll(cluster.Repeat(until, bucket, Produce), Work(until, TimeoutSeconds));

    public async Task<IReadOnlyList<string>> Check()
    {
        // Only the workers without a timeout are left, and some have waited since before the faults.
        await cluster.Repeat(Task.CompletedTask, bucket, Produce);
        await cluster.World.Delay(Latest);
        _end.SetResult();
        await _workers;
        var delivered = _delivered.Count;
        await Work(Task.CompletedTask, TimeoutSeconds);
        if (_delivered.Count > delivered) _violations.Add($"left blocked: {kind.Name} in {bucket} ignored {_delivered[^1]}");
        _violations.AddRange(_jobs.Check(_delivered, mayLose: _lostReplies));
        if (kind.ListTaken is { } list) CheckTaken(QueueKind.JobsIn(await cluster.Ask(bucket, list)));
        return _violations;
    }

    private void CheckTaken(string[] taken)
    {
        string[] distinct = [.. taken.Distinct()];
        _violations.AddRange(_jobs.Check(distinct));
        if (taken.Length > distinct.Length)
            _violations.Add($"doubled: {kind.Name} in {bucket} has taken {string.Join(' ', taken)}");
    }

    private async Task Produce(RedisConnection connection)
    {
        var job = ++Operations;
        var sent = cluster.World.Now;
        _jobs.Add($"job{job}", cluster.ResultOf(await connection.Ask(kind.Push(job)), sent), connection);
        await cluster.Think(cluster.World.Random.Chance(0.5) ? 0 : 1500);
    }

    private Task Work(Task until, int seconds) => cluster.Repeat(until, bucket, async connection =>
    {
        var sent = cluster.World.Now;
        var taking = connection.Ask(kind.Take(seconds));
        if (seconds == 0 && await Task.WhenAny(taking, until) != taking)
        {
            connection.Close();
            if (await taking == RedisReply.Closed) return;
        }
        var reply = await taking;
        var waited = cluster.World.Now - sent;
        var result = cluster.ResultOf(reply, sent);
        if (result == RequestResult.Unknown) _lostReplies++;
        else if (result == RequestResult.NotDone) _violations.Add($"gave up: {kind.Name} in {bucket} returned {reply}");
        else if (!reply.IsNull) _delivered.Add(QueueKind.JobsIn(reply).Single());
        else if (seconds == 0 || waited < Earliest || (sent >= cluster.HealthySince && waited > Latest))
            _violations.Add($"wrong timeout: {kind.Take(seconds)} in {bucket} returned null after {waited}");
    });
}
