using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>Keeps one shard of the shadow copy current, on its own thread, until its connection fails. Thread-safe.</summary>
internal sealed class ShardFollower : IDisposable
{
    /// <summary>The most commands' bytes whose results are held in memory, unless a transaction is larger.</summary>
    private const int CommitBytes = 1 << 20;

    private readonly CancellationTokenSource _stop = new();
    private readonly ShardWriter _shard;
    private readonly FollowRules _rules;
    private readonly FileStream _snapshot;
    private volatile CommandReplay? _replay;
    private volatile bool _isLoading;

    /// <param name="source">The shard to follow.</param>
    /// <param name="shard">Its copy.</param>
    /// <param name="rules">The user's choices.</param>
    /// <param name="snapshotPath">The name for a temporary file.</param>
    public ShardFollower(RedisShard source, ShardWriter shard, FollowRules rules, string snapshotPath)
    {
        Source = source;
        _shard = shard;
        _rules = rules;
        _snapshot = new FileStream(
            snapshotPath, FileMode.Create, FileAccess.ReadWrite, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);
        Ended = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public RedisShard Source { get; }

    /// <summary>Fails with the reason for the end.</summary>
    public Task Ended { get; }

    /// <summary>Whether the primary has begun to send.</summary>
    public bool IsConnected => IsStreaming || _snapshot.Length > 0;

    /// <summary>Whether it is past the snapshot, and runs the primary's commands.</summary>
    public bool IsStreaming => _replay is not null;

    /// <inheritdoc cref="CommandReplay.Writes"/>
    public long Writes => _replay?.Writes ?? 0;

    /// <inheritdoc cref="CommandReplay.LastWrite"/>
    public string? LastWrite => _replay?.LastWrite;

    /// <summary>Describes the progress before the stream.</summary>
    public string Stage => (_isLoading, _snapshot.Position) switch
    {
        (true, var read) => $"loading the snapshot of {Source.Primary}: {read / Math.Max(1.0, _snapshot.Length):P0}",
        (_, 0) => $"waiting for {Source.Primary}",
        (_, var received) => $"receiving the snapshot of {Source.Primary}: {received:N0} bytes",
    };

    /// <summary>Stops the thread, and waits for it.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _snapshot.Dispose();
        _stop.Dispose();
    }

    private void Run()
    {
        try
        {
            using var link = new ReplicationLink(Source.Primary, _stop.Token);
            var start = link.Begin(_shard.State.Position, _snapshot);
            if (_snapshot.Length > 0) Load(start);
            else _shard.Commit(start);
            Follow(link, new CommandReplay(_shard, start, _rules));
        }
        catch (ReplayException)
        {
            _shard.Discard();
            _shard.Commit(position: null);
            throw;
        }
        catch (Exception problem) when (problem is RdbFormatException or InvalidDataException)
        {
            throw new TransferAbortedException($"The data of {Source.Primary} cannot be read. {problem.Message}");
        }
    }

    private void Load(StreamPosition position)
    {
        _isLoading = true;
        new SnapshotImport(_snapshot, _shard, _rules, _stop.Token).Run(position);
        _snapshot.SetLength(0);
    }

    private void Follow(ReplicationLink link, CommandReplay replay)
    {
        _replay = replay;
        var committed = link.Offset;
        while (true)
        {
            _stop.Token.ThrowIfCancellationRequested();
            var command = link.Next();
            replay.Run(command, link.Offset, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
            var isDue = !link.HasMore || link.Offset - committed >= CommitBytes;
            if (!isDue || replay.IsInTransaction) continue;
            replay.Commit();
            committed = link.Offset;
        }
    }
}
