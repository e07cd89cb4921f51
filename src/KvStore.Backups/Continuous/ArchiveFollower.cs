using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Backups.Continuous;

/// <summary>
/// A continuous backup. Each round seals a cut on the nodes that answer, stores their logs up to it, and commits the catalog.
/// Not thread-safe.
/// <para>Invariants: (1) a node is told to release only what the committed catalog has, so a successor can always continue;
/// (2) a node has at most one uncommitted pull; (3) no node delays a round by more than the waits below.</para>
/// </summary>
internal sealed class ArchiveFollower(ILogSource source, BackupWriter writer, FollowOptions options, RingReader ringIn)
{
    private static readonly TimeSpan AnswerWait = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan PullWait = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = options.Backup.Time;
    private readonly BaseKeeper _bases = new(source, writer, options);
    private readonly IdleProbe _idle = new(source, options);
    private readonly IntactTimes _intact = new(options);
    private readonly SortedDictionary<NodeId, Task<LogPull>> _pulls = [];
    private readonly Dictionary<NodeId, Task> _releases = [];
    private readonly HashSet<long> _sealedRuns = [];
    private readonly Dictionary<string, HashSet<string>> _reported = [];
    private readonly List<(Moment From, Moment To)> _announcedGaps = [];
    private Task<IReadOnlyList<NodeId>>? _finding;
    private IReadOnlyList<NodeId>? _members;
    private Moment? _lastCut;
    private Moment? _announced = writer.Catalog.LastStored;
    private long _committedAt;
    private TimeSpan _clockOffset;
    private (DateTimeOffset Time, long Timestamp)? _clusterTime;
    private bool _isBehind;

    /// <summary>The check, base or pruning that runs beside the rounds.</summary>
    public Task Background => _bases.Job;

    /// <summary>The last restorable time for which no file is known to be damaged.</summary>
    public Moment? LastIntact =>
        CheckedTimes.Of(writer.Catalog, _bases.Damage ?? ArchiveDamage.None).Intact is [.., var last] ? last.To : null;

    /// <summary>Runs rounds until it is cancelled. Failures of nodes and of the storage are reported, and retried.</summary>
    /// <exception cref="WriterReplacedException">Another writer has taken over, or the folder is gone.</exception>
    public async Task Run(CancellationToken cancelled)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        try
        {
            while (true)
            {
                cancelled.ThrowIfCancellationRequested();
                var due = options.Backup.Delay(options.RoundEvery, stop.Token);
                try
                {
                    await Step(stop.Token);
                    Report("the destination", null);
                }
                catch (Exception problem) when (problem is StorageException or (BackupException and not WriterReplacedException))
                {
                    Report("the destination", problem.Message);
                }
                if (_isBehind) continue;

                // A finished base counts without waiting for the next round.
                await Task.WhenAny(due, Background.IsCompleted ? due : Background);
                if (!_bases.HasNews) await Task.WhenAny([due]);
            }
        }
        catch (DestinationLostException)
        {
            await Withdraw(stop.Token);
            throw;
        }
        finally
        {
            // Nothing may write once the caller has released the folder's lock.
            stop.Cancel();
            await Task.WhenAny([Task.WhenAll(_pulls.Values.Append(Background))]);
        }
    }

    /// <summary>Runs one round.</summary>
    public async Task Step(CancellationToken cancelled)
    {
        _isBehind = false;
        if (writer.Catalog.Reader is null || writer.Catalog.Place != writer.Folder.Path)
            writer.BeginFollowing(writer.Catalog.Reader ?? FollowOptions.ReaderPrefix + options.Backup.Reader);
        writer.RequireFolders();
        await CommitPulls();
        var members = await Members(cancelled);
        var askedAt = _time.GetUtcNow();
        var timestamp = _time.GetTimestamp();
        var positions = await Positions(members, cancelled);
        if (positions.Count == 0) return;
        var now = ClusterTimeAt(askedAt, timestamp, [.. positions.Values], members.Count);
        _clusterTime = (now, timestamp);
        _clockOffset = now - askedAt;
        var cut = CutOf([.. positions.Values], now);
        _lastCut = cut;

        // Only object storage charges for each request.
        var mayBeIdle = !writer.Folder.IsLocal && _pulls.Count == 0;
        var isIdle = mayBeIdle
            && await _idle.IsIdle(writer.Catalog, positions.Keys, cut, task => Within(task, PullWait, cancelled), cancelled);
        if (isIdle) CommitIdle(cut);
        else await Pull(positions.Keys, cut, cancelled);

        var restorable = _intact.Update(writer.Catalog, _bases.Damage);
        foreach (var node in positions.Keys.Where(one => _releases.GetValueOrDefault(one) is not { IsCompleted: false }))
            _releases[node] = Release(node, restorable, cancelled);
        await _bases.Tend([.. positions.Keys], cut, _clockOffset, isIdle, cancelled);
    }

    private async Task Pull(IEnumerable<NodeId> nodes, Moment cut, CancellationToken cancelled)
    {
        List<Task> started = [];
        foreach (var node in nodes)
        {
            if (_pulls.ContainsKey(node) || writer.Catalog.OpenRunOf(node) is not { } run) continue;
            var isSteady = _sealedRuns.Contains(run.Id) && cut.Time - run.Sealed?.Time < 2 * options.RoundEvery;
            started.Add(_pulls[node] = new LogPull(run, cut, !isSteady, ringIn).Copy(source, writer, options, cancelled));
        }
        await Within(Task.WhenAll(started), PullWait, cancelled);
        await CommitPulls();
    }

    private void CommitIdle(Moment cut)
    {
        // The margin keeps a commit that was slow from delaying the next by a whole round.
        if (_time.GetElapsedTime(_committedAt) < options.IdleCommitEvery - (options.RoundEvery / 2)) return;

        // This time stands in for the cut if release 0.4.0 rewrites the catalog, so it must not be earlier.
        var now = _time.GetUtcNow();
        writer.Commit(catalog => catalog.IdleThrough(cut) with { FollowedAt = now > cut.Time ? now : cut.Time });
        _committedAt = _time.GetTimestamp();
    }

    /// <summary>Returns the members that were last found, because a frozen node delays the search.</summary>
    private async Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled)
    {
        await Collect();
        _finding ??= source.Members(cancelled);
        await Within(_finding, _members is null ? AnswerWait : AnswerWait / 5, cancelled);
        await Collect();
        return _members ?? [.. writer.Catalog.Runs.Where(run => !run.IsClosed).Select(run => run.Node)];

        async Task Collect()
        {
            if (_finding is not { IsCompleted: true } found) return;
            _finding = null;
            _members = await found;
        }
    }

    private async Task<SortedDictionary<NodeId, CutMark>> Positions(IReadOnlyList<NodeId> members, CancellationToken cancelled)
    {
        using var limit = new CancellationTokenSource(AnswerWait, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancelled);
        var positions = new SortedDictionary<NodeId, CutMark>();
        foreach (var (node, asking) in members.Select(one => (one, Ask(one))).ToList())
        {
            try
            {
                positions[node] = await asking;
            }
            catch (NodeUnavailableException problem)
            {
                Report($"node {node.Short()}", problem.Message);
            }
            catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
            {
                Report($"node {node.Short()}", "It does not answer in time.");
            }
        }
        return positions;

        async Task<CutMark> Ask(NodeId member) => await source.Position(member, either.Token);
    }

    private DateTimeOffset ClusterTimeAt(DateTimeOffset wall, long timestamp, CutMark[] positions, int members)
    {
        // Our wall clock may be that of a node. If it chose between two nodes, its jump would label the cuts of the next hours.
        var expected = _clusterTime is { } last ? last.Time + _time.GetElapsedTime(last.Timestamp, timestamp) : wall;

        // The clocks of a minority may all be wrong.
        var isMajority = 2 * positions.Length > members;
        return isMajority ? Moment.Median(positions.Select(position => position.Time), expected) : expected;
    }

    private Moment CutOf(CutMark[] positions, DateTimeOffset now)
    {
        var earlier = writer.Catalog.Runs.Select(run => run.Sealed).Append(_lastCut).OfType<Moment>().ToList();
        var time = earlier.Select(one => one.Time.ToUnixTimeMilliseconds() + 1)
            .Append(now.ToUnixTimeMilliseconds()).Max();
        var isAhead = DateTimeOffset.FromUnixTimeMilliseconds(time) > now + options.RoundEvery;
        Report("the right time", isAhead ? "The nodes' clocks were set back. Until they catch up, --at is not exact." : null);
        return new Moment(
            earlier.Select(one => one.Stamp + 1).Concat(positions.Select(position => position.Stamp)).Max(),
            DateTimeOffset.FromUnixTimeMilliseconds(time));
    }

    /// <summary>Commits the pulls that have ended. If that fails, they stay for the next attempt.</summary>
    private async Task CommitPulls()
    {
        var ended = await Task.WhenAll(_pulls.Values.Where(pull => pull.IsCompleted));
        if (ended.Length == 0) return;
        _sealedRuns.UnionWith(ended.Where(pull => pull.IsSealed).Select(pull => pull.Run.Id));

        // No earlier ring is remembered, because a cold copy can bring back a node that it has removed.
        var removed = ended.SelectMany(pull => pull.Seal?.Ring.Removed ?? []).ToHashSet();
        var committed = writer.Commit(catalog =>
        {
            var next = ended.Aggregate(catalog, (sum, pull) => pull.AddTo(sum)) with { FollowedAt = _time.GetUtcNow() };

            // Only with the chunks of all nodes can the catalog tell whether the logs have a break.
            next = ended.Aggregate(next, (sum, pull) => sum.WithEvents(pull.Run, pull.Events));
            next = next.JudgedSince(catalog).Close(run => removed.Contains(run.Node));
            return next.Chunks.Count < LogIndex.ChunksPerPage ? next : LogIndex.ClosePage(writer.Folder.Objects, next);
        });
        foreach (var pull in ended)
        {
            _pulls.Remove(pull.Run.Node);
            _isBehind |= pull.IsBehind;
            Report($"node {pull.Run.Node.Short()}", pull.Problem);
        }
        _committedAt = _time.GetTimestamp();
        _idle.OnStored(ended, committed);
        Announce(committed);
    }

    /// <summary>Reports that the restorable times have stalled, or have begun again.</summary>
    private void Announce(Catalog catalog)
    {
        var before = _announced;
        _announced = catalog.LastStored;
        if (catalog.LastStored != before) Report("a quorum", null);
        else if (before is not null && catalog.Runs.Max(run => run.Sealed?.Stamp) is { } newest
            && RestorableTimes.CoverageAt(catalog, newest) is var (gaps, doubts) && gaps.Count + doubts.Count > 0)
            Report("a quorum", string.Join(' ', gaps.Concat(doubts)));
        RetractClosedGaps(catalog);
        if (catalog.Intervals is not [.., var last] || last.From.Stamp <= before?.Stamp) return;
        if (catalog.Intervals is [.., var earlier, _])
        {
            var end = catalog.WithIdleTime(earlier).To;
            options.Warn($"the times from {end.Time:u} to {last.From.Time:u} cannot be restored");
            _announcedGaps.Add((end, last.From));
        }
        options.Backup.Remark?.Invoke($"every time from {last.From.Time.AddMilliseconds(999):u} on can be restored");
    }

    /// <summary>A returning node can close a gap. An operator who still believes in it would restore an older time.</summary>
    private void RetractClosedGaps(Catalog catalog)
    {
        foreach (var gap in _announcedGaps.ToList())
        {
            var isClosed = catalog.Intervals.Any(one => one.From.Stamp <= gap.From.Stamp && gap.To.Stamp <= one.To.Stamp);
            var isPruned = catalog.Intervals is [var oldest, ..] && gap.To.Stamp <= oldest.From.Stamp;
            if (isClosed)
                options.Backup.Remark?.Invoke($"the times from {gap.From.Time:u} to {gap.To.Time:u} can be restored after all");
            if (isClosed || isPruned) _announcedGaps.Remove(gap);
        }
    }

    /// <summary>Keeps the nodes from reporting the times of a folder that is gone.</summary>
    private async Task Withdraw(CancellationToken cancelled)
    {
        if (writer.Catalog.Reader is null) return;
        await Within(Task.WhenAll(_releases.Values), AnswerWait, cancelled);
        var told = _releases.Keys.Select(node => Release(node, RestorableInterval.Withdrawn, cancelled));
        await Within(Task.WhenAll(told), AnswerWait, cancelled);
    }

    private async Task Release(NodeId node, RestorableInterval? restorable, CancellationToken cancelled)
    {
        var catalog = writer.Catalog;
        try
        {
            var through = _bases.NeedsLogs ? 0 : catalog.OpenRunOf(node)?.Head.BeforeMark ?? 0;
            await source.Release(node, catalog.Reader!, through, restorable, cancelled);
        }
        catch (NodeUnavailableException)
        {
            // The next round releases more.
        }
    }

    private async Task Within(Task task, TimeSpan wait, CancellationToken cancelled)
    {
        if (!task.IsCompleted) await Task.WhenAny(task, options.Backup.Delay(wait, cancelled));
        cancelled.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Reports the start and the end of a problem, and its first few causes. The first alone can mislead: a node that restarts
    /// with a new password does not answer at first, and then refuses every request.
    /// </summary>
    private void Report(string subject, string? problem)
    {
        const int maxCauses = 5;
        if (problem is null)
        {
            var hasEnded = _reported.Remove(subject);
            if (hasEnded) options.Backup.Remark?.Invoke($"{subject} is available again");
            return;
        }
        _reported.TryAdd(subject, []);
        var causes = _reported[subject];
        if (causes.Count == maxCauses || causes.Contains(problem)) return;
        causes.Add(problem);
        options.Warn($"waiting for {subject}. {problem}");
    }
}
