using KvStore.Core.Identity;
using KvStore.Node.Pauses;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Takes one transaction through the node's <see cref="WriteGate"/>, before its first reservation. It then holds no key while it
/// waits, and a pause that begins later waits for it. One owner; not thread-safe.
/// </summary>
internal sealed class TransactionPasses(KeyValueGateway gateway)
{
    private readonly List<WritePass> _passes = [];

    /// <summary>Waits until the transaction may write. Returns null, or the problem if it has waited too long.</summary>
    /// <param name="buckets">The distinct buckets in which the next call reserves keys.</param>
    /// <param name="within">The time after which that call has ended.</param>
    public async ValueTask<Problem?> Enter(IEnumerable<BucketName> buckets, TimeSpan within)
    {
        var began = gateway.Uptime();
        while (_passes.Count == 0 && TryEnter(buckets, within) is { } pause)
        {
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            pause.WhenEnded(ended.SetResult);
            var timeLeft = gateway.MaxBudget - (gateway.Uptime() - began);
            if (timeLeft > TimeSpan.Zero) await ended.Task.WaitAsync(timeLeft, gateway.Time).IgnoringFailure();
            if (!ended.Task.IsCompleted) return new Problem("TRYAGAIN", WritePause.RefusalIn(pause.Bucket));
        }
        foreach (var pass in _passes) pass.ExtendTo(gateway.Uptime() + within);
        return null;
    }

    public void End()
    {
        foreach (var pass in _passes) pass.End();
        _passes.Clear();
    }

    /// <summary>Takes all passes or none, because a pause in one bucket must not wait for a pause in another.</summary>
    private WritePause? TryEnter(IEnumerable<BucketName> buckets, TimeSpan within)
    {
        var now = gateway.Uptime();
        foreach (var bucket in buckets)
        {
            var pass = new WritePass(bucket, now + within);
            _passes.Add(pass);
            if (gateway.Writes.OfTransactions.Enter(pass, request: null, now) is not { } pause) continue;
            End();
            return pause;
        }
        return null;
    }
}
