namespace KvStore.Transport.Delays;

/// <summary>The emulated path to one other site. Its connections share it, and its network changes it. Thread-safe.</summary>
internal sealed class SitePath(IDelayClock clock)
{
    private volatile int _roundTripMs, _jitterMs;
    private TaskCompletionSource? _cut;

    public void Set(int roundTripMs, int jitterMs, bool isCut)
    {
        _roundTripMs = roundTripMs;
        _jitterMs = jitterMs;
        if (isCut) Interlocked.CompareExchange(ref _cut, new(TaskCreationOptions.RunContinuationsAsynchronously), null);
        else Interlocked.Exchange(ref _cut, null)?.SetResult();
    }

    /// <summary>Returns when bytes that are sent now reach the other end.</summary>
    public TimeSpan NextArrival() =>
        clock.Now + TimeSpan.FromMilliseconds(_roundTripMs / 2.0 + _jitterMs * Random.Shared.NextDouble());

    /// <summary>Waits for a time of arrival, and then for the end of a cut, after which TCP would deliver the bytes.</summary>
    public async ValueTask UntilArrived(TimeSpan arrival, CancellationToken cancelled)
    {
        await clock.Until(arrival).WaitAsync(cancelled).ConfigureAwait(false);
        if (Volatile.Read(ref _cut) is { } cut) await cut.Task.WaitAsync(cancelled).ConfigureAwait(false);
    }

    /// <summary>Takes as long as TCP's handshake.</summary>
    public async Task Handshake(CancellationToken cancelled)
    {
        await UntilArrived(NextArrival(), cancelled).ConfigureAwait(false);
        await UntilArrived(NextArrival(), cancelled).ConfigureAwait(false);
        // The caller continues with name lookups and TLS, which must not hold the clock's thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }
}
