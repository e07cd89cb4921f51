using System.Diagnostics;
using System.Globalization;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>
/// Copies a running Redis server or cluster. Its followers and its sender work in the background, while one thread calls the
/// blocking methods, which also supervise them. docs/internals/export-and-import.md has the design.
/// </summary>
internal sealed class LiveImport : IAsyncDisposable
{
    /// <summary>The time without a write after which the source's clients count as stopped.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5), LayoutEvery = TimeSpan.FromMilliseconds(250);

    private readonly Shadow _shadow;
    private readonly RedisSource _source;
    private readonly FollowTarget _target;
    private readonly FollowRules _rules;
    private readonly Outages _outages;
    private readonly ShardFollowers _followers;
    private readonly ChangeSender _sender;
    private readonly Task[] _background;
    private readonly CancellationTokenSource _stop;
    private readonly Stopwatch _behindFor = Stopwatch.StartNew();
    private readonly Stopwatch _sinceLayout = new();
    private TimeSpan? _lastLag;
    private bool _isFinishing;

    public LiveImport(
        Shadow shadow, WorkFolder folder, RedisSource source, FollowTarget target, FollowRules rules, CancellationToken cancelled)
    {
        _shadow = shadow;
        _source = source;
        _target = target;
        _rules = rules;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        _outages = new Outages(rules.Remark);
        _followers = new ShardFollowers(shadow, folder, rules, _outages);
        _sender = new ChangeSender(shadow, target, _followers.OwnerOf, _outages);
        var doubts = new DoubtfulKeys(shadow, target, _outages);
        doubts.AddInterrupted();
        _background = [Task.Run(() => _sender.Run(_stop.Token), cancelled), Task.Run(() => doubts.Run(_stop.Token), cancelled)];
    }

    public required IProgressLine Progress { get; init; }

    /// <summary>Follows the source until a condition holds.</summary>
    /// <exception cref="TransferAbortedException">The import cannot continue.</exception>
    public void FollowUntil(Func<bool> isOver)
    {
        _isFinishing = false;
        while (TryCatchUp(isOver))
        {
            var rest = Stopwatch.StartNew();
            WaitUntil(() => rest.Elapsed >= LayoutEvery || isOver());
        }
    }

    /// <summary>Waits until the cluster has all of the source's writes.</summary>
    /// <param name="isWanted">Returns false once the user has canceled it.</param>
    /// <returns>A result with a problem if that is not certain. The import can then still follow.</returns>
    /// <inheritdoc cref="FollowUntil"/>
    public FinishResult Finish(Func<bool> isWanted)
    {
        if (SendLastWrites(isWanted) is { } problem) return new FinishResult(problem);
        var skipped = _shadow.CountSkipped();
        if (skipped == 0 || _rules.SkipsRefused) return new FinishResult(Problem: null, skipped);
        return new FinishResult(
            $"An earlier run has skipped {skipped:N0} of the keys. To do without them, add --skip-refused. "
            + "To copy them, use --follow --restart.");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _followers.StopAll();
        await Task.WhenAll(_background).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private string? SendLastWrites(Func<bool> isWanted)
    {
        _isFinishing = true;
        string? problem = null;
        while (!HasFailed())
        {
            if (!TryCatchUp(HasFailed)) break;
            var restarts = _followers.Restarts;
            var writes = _followers.All.Values.ToDictionary(follower => follower, follower => follower.Writes);
            var watched = Stopwatch.StartNew();
            WaitUntil(() => HasFailed() || (watched.Elapsed >= Quiet && _shadow.Doubts.IsEmpty));
            if (!TryCatchUp(HasFailed) || restarts != _followers.Restarts) continue;
            if (WritesSince(writes) is { } written) return written;

            // A write that is still in flight when clients begin to use the cluster could overwrite theirs.
            _followers.StopAll();
            while (!IsAllSent() && !HasFailed()) Pause();
            return HasFailed() ? problem : WritesSince(writes);
        }
        return problem;

        bool HasFailed()
        {
            problem ??= isWanted() ? _outages.LastingFor(_target.Timeout) : "It was canceled.";
            return problem is not null;
        }
    }

    private static string? WritesSince(Dictionary<ShardFollower, long> counts) =>
        counts.Keys.FirstOrDefault(follower => follower.Writes != counts[follower]) is { } written
            ? $"Clients still write to {written.Source.Primary}; their last command was {written.LastWrite}. Stop them."
            : null;

    /// <summary>Each queue can add to the other, and does so before it removes its own entries.</summary>
    private bool IsAllSent()
    {
        var doubts = _shadow.Doubts.Last;
        return _shadow.Doubts.Done == doubts && _shadow.Changes.IsEmpty && _shadow.Doubts.Last == doubts;
    }

    /// <summary>Waits until the cluster has every write that the source has now. The duration is the import's lag.</summary>
    private bool TryCatchUp(Func<bool> isOver)
    {
        if (isOver()) return false;
        _behindFor.Start();
        UpdateFollowers();
        while (!_followers.AreStreaming || !TryReachOffsets(isOver))
        {
            if (isOver()) return false;
            Supervise();
        }
        var last = _shadow.Changes.Last;
        WaitUntil(() => _shadow.Changes.Done >= last || isOver());
        if (_shadow.Changes.Done < last) return false;
        var isFirst = _lastLag is null;
        _lastLag = _behindFor.Elapsed;
        _behindFor.Reset();
        if (isFirst) Progress.Show($"copied: the cluster has the snapshot; {_sender.Sent:N0} keys sent");
        return true;
    }

    /// <summary>Returns false if the source cannot be asked, or if a connection was replaced meanwhile.</summary>
    private bool TryReachOffsets(Func<bool> isOver)
    {
        var restarts = _followers.Restarts;
        var ends = Ask("offsets", () => _followers.All.ToDictionary(shard => shard.Key, shard => EndOf(shard.Value.Source)));
        if (ends is null) return false;
        WaitUntil(() => restarts != _followers.Restarts || isOver() || !ends.Any(IsAhead));
        return restarts == _followers.Restarts && ends.All(IsReached);

        bool IsAhead(KeyValuePair<int, StreamPosition> end) =>
            _shadow[end.Key].Position is not { } at || (at.History == end.Value.History && at.Offset < end.Value.Offset);

        bool IsReached(KeyValuePair<int, StreamPosition> end) =>
            _shadow[end.Key].Position is { } at && at.History == end.Value.History && at.Offset >= end.Value.Offset;
    }

    /// <summary>A replica may lack the last writes, so only its primary knows the end for good.</summary>
    private StreamPosition EndOf(RedisShard shard)
    {
        var server = shard.Primary;
        var info = _source.Info(server, "replication");
        if (_isFinishing && info.TryGetValue("master_host", out var host))
        {
            var port = int.Parse(info["master_port"], CultureInfo.InvariantCulture);
            return EndOf(shard with { Primary = server with { Host = host, Port = port } });
        }
        return new StreamPosition(info["master_replid"], long.Parse(info["master_repl_offset"], CultureInfo.InvariantCulture));
    }

    private void WaitUntil(Func<bool> condition)
    {
        while (!condition()) Supervise();
    }

    private void Supervise()
    {
        if (!_sinceLayout.IsRunning || _sinceLayout.Elapsed >= LayoutEvery) UpdateFollowers();
        Pause();
    }

    /// <summary>Throws the failure of a background task, shows the progress, and waits for a moment.</summary>
    private void Pause()
    {
        _stop.Token.ThrowIfCancellationRequested();
        Array.Find(_background, static task => task.IsCompleted)?.GetAwaiter().GetResult();
        if (Progress.IsDue) Progress.Show(Describe());
        _stop.Token.WaitHandle.WaitOne(LookEvery);
    }

    private void UpdateFollowers()
    {
        if (Ask("layout", _source.ReadLayout) is { } layout) _followers.Update(layout);
        _sinceLayout.Restart();
    }

    /// <summary>Returns null if the source cannot be reached.</summary>
    private T? Ask<T>(string subject, Func<T> read)
        where T : class
    {
        try
        {
            var result = read();
            _outages.End(subject);
            return result;
        }
        catch (RedisException problem) when (problem.IsTemporary)
        {
            _outages.Report(subject, problem.Message);
            return null;
        }
    }

    private string Describe()
    {
        var counts = $"{_sender.Sent:N0} keys sent, {_shadow.Changes.Last - _shadow.Changes.Done:N0} changes waiting";
        if (_followers.All.Values.FirstOrDefault(static follower => !follower.IsStreaming) is { } starting)
            return $"{starting.Stage}; {counts}";
        if (_lastLag is not { } last) return $"copying: {counts}";
        return $"following: lag {Math.Max(last.TotalSeconds, _behindFor.Elapsed.TotalSeconds):0.00} s; {counts}";
    }
}
