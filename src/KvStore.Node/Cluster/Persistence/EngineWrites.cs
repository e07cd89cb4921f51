using Akka.Actor;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Persistence;

/// <summary>
/// Submits an actor's synced writes to the engine without blocking. Writes that the engine cannot accept yet are queued in order
/// and retried. Owned by one actor, which must handle <see cref="Retry"/>. The returned tasks may complete on an engine thread.
/// </summary>
/// <param name="disk">The node's data.</param>
/// <param name="owner">The actor.</param>
/// <param name="purpose">See <see cref="SpaceWait.Warn"/>.</param>
internal sealed class EngineWrites(NodeDisk disk, IActorRef owner, string purpose)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan DiskFullPause = TimeSpan.FromSeconds(1);
    private static readonly WriteOptions Synced = new() { Durability = Durability.Group, NeverWait = true, UsesReserve = true };

    private readonly Queue<(WriteBatch Batch, TaskCompletionSource Done)> _waiting = new();

    /// <summary>
    /// Writes a batch. The task completes when the batch is durable and visible. If it fails, the outcome is unknown.
    /// </summary>
    public Task Write(WriteBatch batch)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Enqueue((batch, done));
        if (_waiting.Count == 1) SubmitWaiting();
        return done.Task;
    }

    public void SubmitWaiting()
    {
        while (_waiting.TryPeek(out var next))
        {
            var (batch, done) = next;
            WriteResult result;
            try
            {
                result = disk.Store.Submit(batch, completion => End(done, completion), Synced);
            }
            catch (StorageException e)
            {
                done.SetException(e);
                _waiting.Dequeue();
                continue;
            }

            if (!result.IsDone)
            {
                if (result.Status == WriteStatus.DiskFull) disk.SpaceWait.Warn(purpose);
                var pause = result.Status == WriteStatus.DiskFull ? DiskFullPause
                    : result.RetryAfter > ShortestPause ? result.RetryAfter : ShortestPause;
                disk.ActorSystem.Scheduler.ScheduleTellOnce(pause, owner, Retry.Instance, owner);
                return;
            }
            _waiting.Dequeue();
        }
    }

    private static void End(TaskCompletionSource done, WriteCompletion completion)
    {
        if (completion.Failure is { } failure) done.SetException(failure);
        else done.SetResult();
    }

    /// <summary>To the owning actor, which must call <see cref="SubmitWaiting"/>.</summary>
    public sealed class Retry : ILocalMessage
    {
        public static readonly Retry Instance = new();
    }
}
