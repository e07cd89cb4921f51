using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Node;

namespace KvStore.Hosting.Backups;

/// <summary>
/// Runs the follower on the reachable member with the lowest id, while that reaches a majority. Unlike a cluster singleton, it
/// moves without waiting until a member is downed. If two members run it briefly, the archive fences one of them.
/// </summary>
internal sealed class EmbeddedBackup
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1), RetryAfter = TimeSpan.FromSeconds(5);

    private readonly ActorSystem _system;
    private readonly KvStoreBackupOptions _options;
    private readonly ILoggingAdapter _log;
    private readonly Func<string, CancellationToken, IArchiveStorage>? _openS3;
    private string? _lastProblem;

    /// <exception cref="ConfigurationException">The options are invalid.</exception>
    public EmbeddedBackup(ActorSystem system, KvStoreBackupOptions options, bool isInMemory)
    {
        _system = system;
        _options = options;
        _log = Logging.GetLogger(system, typeof(EmbeddedBackup));
        if (!BackupFolder.IsDestination(options.Destination)) throw Invalid("needs a folder or s3://BUCKET/PREFIX");
        if (options.Keep <= TimeSpan.Zero || options.Keep > FollowOptions.MaxKeep)
            throw Invalid("needs a positive Keep of at most 100 years");
        if (isInMemory) throw Invalid("cannot be used with InMemory");
        if (!BackupFolder.IsInS3(options.Destination)) return;
        _openS3 = S3Package.FindOpener() ?? throw Invalid("needs the package KvStore.Backups.S3 for an s3:// destination");
    }

    /// <summary>Serves and runs the backup from the node's start until it, or the actor system, stops.</summary>
    public void Start(Task<KvNode> ready)
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = Task.Run(async () =>
        {
            await Task.WhenAny(ready, stopping.Task);
            if (ready.IsCompletedSuccessfully) await Run(await ready, stopping.Task);
            return Done.Instance;
        });
        CoordinatedShutdown.Get(_system).AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "kv-backup-stop", () =>
        {
            stopping.TrySetResult();
            return running;
        });
    }

    private static ConfigurationException Invalid(string what) => new($"KvStoreOptions.Backup {what}. The node was not started.");

    private static bool HasTurn(KvNode node)
    {
        var ring = node.Ring;
        var reachable = ring.Members.Select(member => member.Id).Where(node.IsReachable).ToList();
        return 2 * reachable.Count > ring.Members.Length && reachable.Min() == node.Settings.Id;
    }

    private async Task Run(KvNode node, Task stopping)
    {
        if (node.OpenCheckpoints(TimeProvider.System) is not { } checkpoints)
        {
            _log.Error("This node keeps its data in memory, so it is not backed up. Give it a data directory.");
            return;
        }
        var id = node.Settings.Id;
        _system.ActorOf(Props.Create(() => new BackupSourceActor(id, checkpoints)), BackupSourceActor.Name);
        var destination = new EmbeddedDestination(_options.Destination, _openS3);
        Task ended = Task.WhenAny(stopping, node.Stopped, _system.WhenTerminated);
        while (await GoesOn(LookEvery))
        {
            if (!HasTurn(node)) continue;
            using var turn = new CancellationTokenSource();
            var following = Task.Run(() => Follow(node, destination, turn.Token));
            while (await GoesOn(LookEvery))
                if (following.IsCompleted || !HasTurn(node)) break;
            await turn.CancelAsync();
            await following;
            await GoesOn(RetryAfter);
        }

        async Task<bool> GoesOn(TimeSpan pause)
        {
            await ended.WaitAsync(pause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return !ended.IsCompleted;
        }
    }

    private async Task Follow(KvNode node, EmbeddedDestination destination, CancellationToken cancelled)
    {
        try
        {
            destination.RequireUsable();
            var storage = _openS3?.Invoke(_options.Destination, cancelled);
            using var client = storage as IDisposable;
            using var writer = storage is null
                ? BackupWriter.Open(_options.Destination, node.Ring.Cluster, id: $"{Guid.NewGuid():N}")
                : BackupWriter.Open(storage, node.Ring.Cluster, $"{Guid.NewGuid():N}");
            var remark = destination.BeginFollowing(node, writer, cancelled);
            if (remark is not null) _log.Warning("Backup: {0}", remark);
            _lastProblem = null;
            _log.Info("This node runs the cluster's backup into {0}.", writer.Folder.Path);
            var backup = new BackupOptions(TimeProvider.System)
            {
                Reader = BackupOptions.ReaderOf(_options.Destination),
                Remark = message => _log.Info("Backup: {0}", message),
            };
            var options = new FollowOptions(backup)
            {
                Keep = _options.Keep,
                EventsIn = LogEvents.In,
                Warning = message => _log.Warning("Backup: {0}", message),
            };
            await new ArchiveFollower(new RemotingBackupSource(_system, node), writer, options, LogEvents.RingIn).Run(cancelled);
        }
        catch (Exception problem)
        {
            if (problem is DestinationLostException) destination.OnLost();

            // No failure of a backup may stop the application.
            if (cancelled.IsCancellationRequested || problem.Message == _lastProblem) return;
            _log.Error(problem, "The backup is not running, and will be retried. {0}", _lastProblem = problem.Message);
        }
    }
}
