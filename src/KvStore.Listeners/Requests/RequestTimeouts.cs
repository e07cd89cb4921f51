namespace KvStore.Listeners.Requests;

/// <summary>
/// Times out the attempts that get no reply. The coordinator normally reports a timeout itself, so this is a backstop: one coarse
/// timer scans all attempts, and only while there are any. Thread-safe.
/// </summary>
internal sealed class RequestTimeouts
{
    private static readonly TimeSpan ScanEvery = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly List<PendingRequest> _pending = [];
    private bool _isScanning;

    public void Add(PendingRequest request)
    {
        lock (_gate)
        {
            request.Slot = _pending.Count;
            _pending.Add(request);
            if (_isScanning) return;
            _isScanning = true;
        }
        // The scan outlives the request, and must not keep its connection's context.
        ThreadPool.UnsafeQueueUserWorkItem(static timeouts => _ = timeouts.ScanWhilePending(), this, preferLocal: false);
    }

    public void Remove(PendingRequest request)
    {
        lock (_gate)
        {
            var last = _pending[^1];
            (_pending[request.Slot], last.Slot) = (last, request.Slot);
            _pending.RemoveAt(_pending.Count - 1);
        }
    }

    private async Task ScanWhilePending()
    {
        do await Task.Delay(ScanEvery);
        while (Scan());
    }

    private bool Scan()
    {
        var now = PendingRequest.Now;
        lock (_gate)
        {
            foreach (var request in _pending)
            {
                if (request.Deadline <= now) request.EndAttempt(reply: null);
            }
            return _isScanning = _pending.Count > 0;
        }
    }
}
