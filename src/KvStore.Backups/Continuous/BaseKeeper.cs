using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Storage;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Checks a follower's archive, takes its bases and prunes it, beside the rounds. Only the follower calls it.
/// <para>Invariant: it does one job at a time, so pruning never sees the files of an unfinished base, and a check never misses
/// a file that was pruned.</para>
/// </summary>
internal sealed class BaseKeeper(ILogSource source, BackupWriter writer, FollowOptions options)
{
    /// <summary>
    /// Replaying a byte is far slower than copying it, so a longer log would dominate a restore. An image is copied, so it counts
    /// as a part of the base.
    /// </summary>
    private const int BaseBytesPerLogByte = 10;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);

    private readonly TimeProvider _time = options.Backup.Time;
    private readonly ArchiveWatch _watch = new(writer, options);
    private volatile bool _needsLogs;
    private volatile bool _hasNews;
    private TimeSpan _pause;
    private long _endedAt;
    private bool _isPruned;
    private Moment? _horizon;
    private string? _checkFailure;
    private IReadOnlyList<NodeId> _tried = [];

    public Task Job { get; private set; } = Task.CompletedTask;

    /// <summary>Whether a base has yet to read the logs between its checkpoints and its cut.</summary>
    public bool NeedsLogs => _needsLogs;

    /// <summary>Whether the last job may have changed the restorable times.</summary>
    public bool HasNews => _hasNews;

    /// <inheritdoc cref="ArchiveWatch.Damage"/>
    public ArchiveDamage? Damage => _watch.Damage;

    /// <summary>Starts the job that is due, if none is running. Throws what has ended the last one unexpectedly.</summary>
    /// <param name="answering">The nodes that have replied in this round.</param>
    /// <param name="cut">The round's cut.</param>
    /// <param name="clockOffset">How far the cluster's time is ahead of the follower's.</param>
    /// <param name="isIdle">Whether the round has found no data.</param>
    /// <param name="cancelled">Ends the job.</param>
    public async Task Tend(
        IReadOnlyList<NodeId> answering, Moment cut, TimeSpan clockOffset, bool isIdle, CancellationToken cancelled)
    {
        if (!Job.IsCompleted) return;
        await Job;
        _hasNews = false;
        Job = CheckAndWork();

        async Task CheckAndWork()
        {
            if (_watch.IsDue(isIdle)) await Check();
            await Work(answering, cut, clockOffset, cancelled);
        }
    }

    private async Task Check()
    {
        _hasNews = Damage is null;
        var failure = await FailureOf(() =>
        {
            _watch.Check();
            return Task.CompletedTask;
        });
        if (failure is not null && _checkFailure is null)
            options.Warn($"the files cannot be checked, so the nodes report no later time. {failure}");
        if (failure is null && _checkFailure is not null) options.Backup.Remark?.Invoke("the files can be checked again");
        _checkFailure = failure;
    }

    private Task Work(IReadOnlyList<NodeId> answering, Moment cut, TimeSpan clockOffset, CancellationToken cancelled)
    {
        var due = answering.Where(node => NeedsBase(writer.Catalog.OpenRunOf(node), cut.Time)).ToList();
        var isDue = due.Count > 0;
        // A node that has not been tried must not wait for the failures of another, because the times may be a gap meanwhile.
        if (!isDue || due.Except(_tried).Any()) _pause = TimeSpan.Zero;
        if (isDue && (_pause == TimeSpan.Zero || _time.GetElapsedTime(_endedAt) >= _pause))
            return Guarded(() => TakeBase(answering, new FollowedTime(cut.Stamp, clockOffset), cancelled));

        // The window ends at the last intact time, so that damaged backups never displace the last intact one.
        if (Damage is not { } damage || CheckedTimes.Of(writer.Catalog, damage).Intact is not [.., var last])
            return Task.CompletedTask;

        // The earlier of two clocks, so that one that jumps ahead prunes nothing.
        var cutoff = new[] { last.To.Time, _time.GetUtcNow() }.Min() - options.Keep;
        return _isPruned && writer.Catalog.HorizonAt(cutoff) == _horizon ? Task.CompletedTask : Guarded(() => Prune(cutoff));
    }

    private bool NeedsBase(LogRun? run, DateTimeOffset now) =>
        run is not { Bases: [.., var newest] } || now - newest.Cut.Time >= options.BaseEvery
        || run.BytesSinceBase > Math.Max((newest.Bytes + run.ImageBytesSinceBase) / BaseBytesPerLogByte, options.MinLogBytes)
        || Damage?.NeedsBase(run) == true;

    private async Task TakeBase(IReadOnlyList<NodeId> nodes, FollowedTime followed, CancellationToken cancelled)
    {
        _needsLogs = true;
        _tried = nodes;
        try
        {
            var page = writer.Commit(catalog => LogIndex.ClosePage(writer.Folder.Objects, catalog)).OpenPage;
            var backup = options.Backup with
            {
                Nodes = nodes,
                Followed = followed,
                Reader = writer.Catalog.Reader!,
                LogUse = LogUse.Follow,
                IsQuick = options.Backup.IsQuick || !writer.Folder.IsLocal,
                IsDamaged = Damage is { } damage ? damage.IsDamaged : null,
                OnCut = BeginRuns,
            };
            var result = await new BackupRun(source, writer, backup).Run(cancelled);
            writer.Commit(catalog => catalog.WithBases(result.Manifest, page));
            _isPruned = false;
            _watch.OnArchiveChanged();
            foreach (var (node, why) in result.Away) options.Warn($"node {node.Short()} is left out of the base. {why}");
            options.Backup.Remark?.Invoke($"base {result.Manifest.Name} is complete");
        }
        finally
        {
            _needsLogs = false;
            _endedAt = _time.GetTimestamp();
            _pause = TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks + TimeSpan.TicksPerSecond, LongestPause.Ticks));
            await source.DropCheckpoints();
        }
    }

    /// <summary>Copying a base can take hours, so the rounds follow the logs meanwhile.</summary>
    private void BeginRuns(ClusterCheckpoints taken)
    {
        writer.Commit(catalog => taken.Parts.Aggregate(catalog, (sum, part) => sum.Begin(part.Checkpoint, taken.Cut)));
        _needsLogs = false;
    }

    private Task Prune(DateTimeOffset cutoff)
    {
        // A failure is retried after the next base, not in each round.
        _isPruned = true;
        _horizon = writer.Catalog.HorizonAt(cutoff);
        var result = writer.Prune(keep: 1, cutoff);
        if (result.Removed.Count > 0) options.Backup.Remark?.Invoke($"removed: {string.Join(", ", result.Removed)}");
        foreach (var name in result.Unreadable)
        {
            options.Warn(
                $"{writer.Folder.ManifestPath(name)} cannot be read, so old files stay. "
                + "If a later release wrote it, update to that release. Otherwise delete it.");
        }
        if (result.Removed.Count > 0) _watch.OnArchiveChanged();
        return Task.CompletedTask;
    }

    private async Task Guarded(Func<Task> job)
    {
        _hasNews = true;
        if (await FailureOf(job) is { } failure) options.Warn(failure);
    }

    private static async Task<string?> FailureOf(Func<Task> job)
    {
        // Storage calls block, and the round must not wait for them.
        await Task.Yield();
        try
        {
            await job();
            return null;
        }
        catch (Exception problem) when (problem is StorageException or IOException or UnauthorizedAccessException
            or (BackupException and not WriterReplacedException))
        {
            return problem.Message;
        }
    }
}
