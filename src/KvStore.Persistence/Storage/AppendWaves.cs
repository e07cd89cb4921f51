namespace KvStore.Persistence.Storage;

/// <summary>
/// Makes the busy slices of a journal send their requests together, so that they share frames, syncs and the batch of an index.
/// After a reply, a slice waits briefly for the other slices' replies, and for the next writes of the confirmed actors. Otherwise
/// these actors form many small groups, each with rounds of its own. Thread-safe.
/// <para>Invariant: no slice waits for longer than <see cref="MaxWait"/>.</para>
/// </summary>
internal sealed class AppendWaves(TimeProvider timers)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private TaskCompletionSource? _next;
    private int _inFlight;
    private int _expected;

    public void OnSent()
    {
        lock (_gate) _inFlight++;
    }

    /// <summary>A write has joined the queue of a slice.</summary>
    public void OnQueued()
    {
        lock (_gate)
        {
            if (_expected > 0 && --_expected == 0 && _inFlight == 0) Start(_next);
        }
    }

    /// <summary>Ends a request. The task completes when its slice should send the next one.</summary>
    /// <param name="expected">The number of writes to wait for; 0 not to wait.</param>
    /// <param name="roundTrip">The duration of the request. The first slice of a wave waits for at most half of it.</param>
    public async Task OnEnded(int expected, TimeSpan roundTrip)
    {
        var wait = roundTrip / 2 < MaxWait ? roundTrip / 2 : MaxWait;
        TaskCompletionSource wave;
        bool isFirst;
        lock (_gate)
        {
            _inFlight--;
            if (expected == 0 || wait < TimerResolution)
            {
                if (_inFlight + _expected == 0) Start(_next);
                return;
            }
            (_expected, isFirst) = (_expected + expected, _next is null);
            wave = _next ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        using var timer = isFirst ? timers.CreateTimer(_ => Start(wave), state: null, wait, Timeout.InfiniteTimeSpan) : null;
        await wave.Task;
    }

    private void Start(TaskCompletionSource? wave)
    {
        lock (_gate)
        {
            if (wave == _next) (_next, _expected) = (null, 0);
        }
        wave?.TrySetResult();
    }
}
