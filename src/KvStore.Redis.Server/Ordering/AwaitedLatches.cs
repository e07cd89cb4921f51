using KvStore.Core.Latches;
using KvStore.Node.Latches;
using KvStore.Transport.Loop;

namespace KvStore.Redis.Server.Ordering;

/// <summary>The latches of one attempt of a blocking command, which must not hold any while it is blocked.</summary>
internal sealed class AwaitedLatches(NodeLatches latches, IWorkQueue queue) : ILatchHolder, IThreadPoolWorkItem, IDisposable
{
    private readonly TaskCompletionSource _granted = new();
    private LatchClaim? _claim;

    /// <summary>Completes when no pipeline uses the keys. The caller must wait for that before it disposes this.</summary>
    public Task Take(ReadOnlySpan<LatchKey> keys)
    {
        if (latches.AddLone(keys, this) is not { } claim) return _granted.Task;
        _claim = claim;
        return Task.CompletedTask;
    }

    public void OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders)
    {
        _claim = claim;
        queue.Post(this);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _claim, null) is { } claim) latches.Release(claim);
    }

    void IThreadPoolWorkItem.Execute() => _granted.SetResult();
}
