using KvStore.Core.Routing;

namespace KvStore.Node.Sending;

/// <summary>
/// Times out the attempts that get no reply. The coordinator normally reports a timeout itself, so one coarse
/// timer scans all attempts, and only while there are any. Callers hold the gate.
/// </summary>
internal sealed class RequestTimeouts(TimeProvider time, Lock gate)
{
    private static readonly TimeSpan ScanEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>A longer interval between two scans shows that this process was paused.</summary>
    private static readonly TimeSpan ShortestPause = 5 * ScanEvery;

    private readonly List<PendingRequest> _pending = [];
    private ITimer? _timer;
    private TimeSpan _scannedAt;

    /// <summary>After a pause, the time until which no attempt times out. Null once a scan has run again.</summary>
    private TimeSpan? _excusedUntil;

    public void Add(PendingRequest request)
    {
        request.Slot = _pending.Count;
        _pending.Add(request);
        _timer ??= StartTimer();
    }

    public void Remove(PendingRequest request)
    {
        var last = _pending[^1];
        _pending[request.Slot] = last;
        last.Slot = request.Slot;
        _pending.RemoveAt(_pending.Count - 1);
    }

    private ITimer StartTimer()
    {
        _scannedAt = time.GetElapsedTime(0);

        // The timer outlives the request, and must not keep its connection's context.
        using (ExecutionContext.SuppressFlow()) return time.CreateTimer(_ => Scan(), state: null, ScanEvery, ScanEvery);
    }

    private void Scan()
    {
        var now = time.GetElapsedTime(0);
        lock (gate)
        {
            // The replies that arrived during a pause are still unread. A timeout would turn their outcomes into unknown ones.
            // Only one pause in a row counts, so that attempts also time out in a process that keeps stalling.
            if (now - _scannedAt >= ShortestPause) _excusedUntil ??= now + RequestAttempts.Grace;
            _scannedAt = now;
            if (now < _excusedUntil) return;
            _excusedUntil = null;
            foreach (var request in _pending)
            {
                if (request.IsOverdue(now)) request.EndAttempt(reply: null);
            }
            if (_pending.Count > 0) return;
            _timer?.Dispose();
            _timer = null;
        }
    }
}
