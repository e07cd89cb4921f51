using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.SortedRows;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The calls that a member has relayed, which it takes back if their target becomes slow or unreachable. Their origin cannot do
/// that, because it sees a healthy leader. Owned by the log's driver; only <see cref="Attempt.TryEnd"/> is thread-safe.
/// <para>Invariants: (1) a call is answered by its target or taken back, never both; (2) a call that is taken back counts as
/// possibly applied; (3) a write is taken back only if the log recognizes a first attempt that runs after its repetition.</para>
/// </summary>
internal sealed class RelayedCalls
{
    private readonly Queue<Attempt> _attempts = new();

    public bool IsEmpty => _attempts.Count == 0;

    /// <summary>Returns null if the call must wait for its target. One that is already slow was the only choice.</summary>
    public Attempt? Add(LogEffect.Relay relay, in LogView view)
    {
        RemoveEnded(view.Now);
        if (!AllowsConcurrentAttempts(relay.Call) || !view.IsHealthy(relay.To)) return null;
        var attempt = new Attempt(relay.Call, relay.To);
        _attempts.Enqueue(attempt);
        return attempt;
    }

    /// <summary>Returns the calls that must run again, in the order in which they were relayed.</summary>
    public List<LogCall> TakeBack(in LogView view)
    {
        var calls = new List<LogCall>();
        foreach (var attempt in _attempts)
        {
            if (view.IsHealthy(attempt.To) || !attempt.IsOpen(view.Now) || attempt.TryEnd() is not { } call) continue;
            call.Identity = call.Identity with { IsRepeat = true };
            calls.Add(call);
        }
        RemoveEnded(view.Now);
        return calls;
    }

    /// <summary>
    /// Without a settled number, <see cref="RecentReplies"/> soon forgets a write. The other row requests do not depend on it. A
    /// late save would restore a deleted snapshot.
    /// </summary>
    private static bool AllowsConcurrentAttempts(LogCall call) =>
        call.Function is not (PutSnapshotPart or RemoveSnapshots)
        && (call.Function.IsRead || call.Identity.Settled is not null || call.Function is RowRequest and not WriteRows);

    private void RemoveEnded(TimeSpan now)
    {
        while (_attempts.TryPeek(out var first) && !first.IsOpen(now)) _attempts.Dequeue();
    }

    public sealed class Attempt(LogCall call, NodeId to)
    {
        private LogCall? _call = call;

        public NodeId To => to;

        public bool IsOpen(TimeSpan now) => now < Volatile.Read(ref _call)?.Deadline;

        /// <summary>Returns the call to the first caller only. The target's reply counts only if it ends the attempt.</summary>
        public LogCall? TryEnd() => Interlocked.Exchange(ref _call, null);
    }
}
