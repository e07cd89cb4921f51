using System.Diagnostics;
using KvStore.Client;
using KvStore.Client.Feeds;
using KvStore.Core.Buckets;
using KvStore.Core.Changes;
using KvStore.Transfer.Following;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>
/// Keeps a Redis server equal to some buckets, with a task for each. One caller at a time.
/// <para>Invariant: a primary that has restarted or been replaced may lack writes that it has confirmed, so it gets a
/// snapshot.</para>
/// </summary>
internal sealed class LiveExport(
    ExportTarget target, List<BucketDefinition> buckets, WorkFolder folder, ServerExportState state, CancellationToken cancelled)
    : IAsyncDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10), CheckServerEvery = TimeSpan.FromSeconds(1);

    /// <summary>The writers count as stopped after this time without a write. One read of an idle feed takes longer.</summary>
    private static readonly TimeSpan QuietFor = TimeSpan.FromMilliseconds(400);

    /// <summary>
    /// If the leader of a strong key fails after its reply, the write is listed when another node has taken over.
    /// </summary>
    private static readonly TimeSpan StrongQuietFor = TimeSpan.FromSeconds(5);

    /// <summary>Replicas list a write at different times, so a few events may follow the last write.</summary>
    private static readonly TimeSpan QuietWithin = TimeSpan.FromSeconds(3);

    private readonly RedisSource _server = new(target.Server, cancelled);
    private readonly Stopwatch _sinceChecked = Stopwatch.StartNew();
    private readonly Lock _saving = new();
    private CancellationTokenSource _running = new();
    private List<BucketExport> _exports = [];
    private List<Task> _tasks = [];
    private bool _hasCaughtUp;
    private long _evicted;

    public required IProgressLine Progress { get; init; }

    /// <param name="start">Where the buckets without a stored position begin.</param>
    public async Task Start(FeedStart start)
    {
        if (!await RestartIfReplaced()) StartTasks(start);
    }

    public async Task FollowUntil(Func<bool> isDone)
    {
        while (!isDone()) await Supervise();
    }

    /// <summary>Waits until Redis has all writes, and no further ones arrive. The tasks keep running.</summary>
    /// <param name="isWanted">Whether anyone still waits for the result.</param>
    public async Task<FinishResult> Finish(Func<bool> isWanted)
    {
        var began = Stopwatch.GetTimestamp();
        long? caughtUpAt = null;
        while (isWanted())
        {
            await Supervise();
            if (target.Outages.LastingFor(target.Timeout) is { } problem) return new FinishResult($"{problem.TrimEnd('.')}.");
            if (_exports.Exists(export => export.Progress.CompleteUpTo < began)) continue;
            caughtUpAt ??= Stopwatch.GetTimestamp();
            if (_exports.Find(export => HasWritesAfter(export.Progress, caughtUpAt.Value)) is { } busy)
                return new FinishResult(
                    $"Clients still write to bucket '{busy.Bucket}', as to the key {busy.Progress.LastWrite.Key}. Stop them.");
            if (!_exports.TrueForAll(export => IsQuiet(export.Progress, began))) continue;
            if (!await RestartIfReplaced() && target.Outages.LastingFor(TimeSpan.Zero) is null) return Result();
            caughtUpAt = null;
        }
        return new FinishResult("It was stopped.");
    }

    /// <summary>Ends the export for good.</summary>
    public async Task Complete()
    {
        await StopTasks();
        Save(saved => saved with { FinishedAt = DateTimeOffset.UtcNow });
        await RemovePositions();
    }

    public async ValueTask DisposeAsync()
    {
        await StopTasks();
        _running.Dispose();
        _server.Dispose();
    }

    private static bool HasWritesAfter(BucketProgress progress, long caughtUpAt) =>
        Stopwatch.GetElapsedTime(caughtUpAt, progress.LastWrite.At) >= QuietWithin;

    private bool IsQuiet(BucketProgress progress, long since) =>
        Stopwatch.GetElapsedTime(Math.Max(since, progress.LastWrite.At), progress.CheckedAt)
        >= (buckets.Exists(static bucket => bucket.IsStrong) ? StrongQuietFor : QuietFor);

    private FinishResult Result()
    {
        var missing = state.Skipped + _evicted;
        if (missing == 0 || target.Rules.SkipsRefused) return new FinishResult(Problem: null, missing);
        var cause = _evicted > 0
            ? $"Redis has evicted {_evicted:N0} keys. Raise its maxmemory, and begin again with --restart --overwrite."
            : "An earlier run has left out keys.";
        return new FinishResult($"{cause} To do without them, add --skip-refused to the command that copies.");
    }

    private async Task Supervise()
    {
        await Task.Delay(LookEvery, cancelled);
        if (_tasks.Find(static task => task.IsCompleted) is { } failed) await failed;
        if (_sinceChecked.Elapsed >= CheckServerEvery) await RestartIfReplaced();
        Show([.. _exports.Select(static export => export.Progress)]);
    }

    private void Show(List<BucketProgress> all)
    {
        var sent = all.Sum(static progress => progress.Sent);
        if (!_hasCaughtUp && all.TrueForAll(static progress => progress.CompleteUpTo != 0))
        {
            _hasCaughtUp = true;
            target.Rules.Remark($"caught up: Redis gets each change from now on; {sent:N0} keys sent");
        }
        if (!Progress.IsDue) return;
        var lag = all.Max(static progress => progress.BehindSince is { } since ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero);
        var phase = _hasCaughtUp ? $"following: lag {lag.TotalSeconds:0.00} s;" : "copying:";
        Progress.Show($"{phase} {sent:N0} keys sent");
    }

    private async Task<bool> RestartIfReplaced()
    {
        _sinceChecked.Restart();
        if (Identity() is not { } server) return false;
        var isSame = server.Primaries == state.Server.Primaries;
        _evicted = isSame ? Math.Max(0, server.Evicted - state.Server.Evicted) : 0;
        if (isSame) return false;
        target.Rules.Remark("A primary of Redis has restarted or changed, and may lack writes. kv copies all keys again.");
        await StopTasks();
        await RemovePositions();

        // A commit that was under way could still store a position under the earlier name.
        Save(saved => new ServerExportState(saved.Cluster, saved.Mapping, server, FeedStart.Snapshot));
        StartTasks(FeedStart.Snapshot);
        return true;
    }

    /// <summary>Returns null while the server is unavailable.</summary>
    private ServerIdentity? Identity()
    {
        try
        {
            var identity = ServerIdentity.Of(_server, state.Cluster);
            target.Outages.End(this);
            return identity;
        }
        catch (RedisException problem) when (problem.IsTemporary)
        {
            target.Outages.Report(this, problem.Message);
            return null;
        }
    }

    private void StartTasks(FeedStart start)
    {
        _running.Dispose();
        _running = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        var stop = _running.Token;
        _hasCaughtUp = false;
        _exports = buckets.ConvertAll(bucket =>
            new BucketExport(bucket.Name, ReaderOf(bucket, start), new EventWriter(target, bucket, OnSkipped, stop)));
        _tasks = _exports.ConvertAll(export => Task.Run(() => export.Run(stop), CancellationToken.None));
    }

    private async Task StopTasks()
    {
        await _running.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _tasks = [];
        target.Outages.EndAll();
    }

    private FeedReader ReaderOf(BucketDefinition bucket, FeedStart start) =>
        new(target.Client, bucket.Name, new FeedOptions { Reader = state.Reader, Start = start })
        {
            OnOutage = problem => target.Outages.Set(bucket.Name, problem),
        };

    private Task RemovePositions() =>
        Task.WhenAll(buckets.Select(bucket => ReaderOf(bucket, FeedStart.Snapshot).Remove(cancelled)));

    private void OnSkipped() => Save(static saved => saved with { Skipped = saved.Skipped + 1 });

    private void Save(Func<ServerExportState, ServerExportState> change)
    {
        lock (_saving)
        {
            state = change(state);
            folder.Save(state);
        }
    }
}
