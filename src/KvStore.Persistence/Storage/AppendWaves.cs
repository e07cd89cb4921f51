namespace KvStore.Persistence.Storage;

/// <summary>
/// Makes the slices of a busy journal send their requests together, so that they share frames, syncs and the batch of an index.
/// A wave starts when the previous one has all its replies, and the confirmed actors have made their next writes.
/// Akka.Persistence confirms a system's writes in order, so one missing reply holds back actors of every slice. A slice that went
/// ahead would split its actors into small groups, each with rounds of its own. Thread-safe.
/// <para>Invariants: (1) a slice waits at most <see cref="MaxWait"/> for replies, and then at most as long for writes; (2) a
/// request delays at most one wave.</para>
/// </summary>
internal sealed class AppendWaves(TimeProvider timers)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private AppendWave _sent = new();
    private AppendWave? _next;

    /// <summary>A write has joined the queue of a slice.</summary>
    public void OnQueued()
    {
        lock (_gate)
        {
            if (_next is not { ExpectedWrites: > 0 } next) return;
            next.ExpectedWrites--;
            StartIfComplete(next);
        }
    }

    /// <summary>Ends a request. The task completes when its slice should send the next one, with that one's wave.</summary>
    /// <param name="wave">The wave of the request; null if it was sent alone.</param>
    /// <param name="confirmed">The number of its writes.</param>
    /// <param name="isBusy">Whether several actors write to the slice.</param>
    /// <param name="roundTrip">The duration of the request. A wave waits for writes for half that of its first slice.</param>
    public Task<AppendWave?> OnReply(AppendWave? wave, int confirmed, bool isBusy, TimeSpan roundTrip)
    {
        var waitForWrites = roundTrip / 2 < MaxWait ? roundTrip / 2 : MaxWait;
        lock (_gate)
        {
            // An actor that has its slice to itself stays in a busy wave. On its own, it would cause syncs that no other shares.
            var hasCompany = isBusy || wave is { IsBusy: true };
            if (!hasCompany || waitForWrites < TimerResolution)
            {
                Leave(wave);
                return Task.FromResult<AppendWave?>(null);
            }
            var next = _next ??= Open(waitForWrites);
            next.Slices++;
            next.ExpectedWrites += confirmed;
            next.IsBusy |= isBusy;
            Leave(wave);
            return next.Started.Task;
        }
    }

    /// <summary>Takes a slice out of a wave, because its request has ended or it has nothing to send.</summary>
    public void Leave(AppendWave? wave)
    {
        lock (_gate)
        {
            // Nothing waits for an earlier wave any more.
            if (wave != _sent) return;
            _sent.Slices--;
            if (_sent.Slices > 0 || _next is not { } next) return;
            next.Timer!.Change(next.WaitForWrites, Timeout.InfiniteTimeSpan);
            StartIfComplete(next);
        }
    }

    private AppendWave Open(TimeSpan waitForWrites)
    {
        var wave = new AppendWave { WaitForWrites = waitForWrites };
        var wait = _sent.Slices > 0 ? MaxWait : waitForWrites;
        wave.Timer = timers.CreateTimer(_ => Start(wave), state: null, wait, Timeout.InfiniteTimeSpan);
        return wave;
    }

    private void StartIfComplete(AppendWave wave)
    {
        if (_sent.Slices == 0 && wave.ExpectedWrites == 0) Start(wave);
    }

    private void Start(AppendWave wave)
    {
        lock (_gate)
        {
            // Its timer may fire after it has started.
            if (wave != _next) return;
            _sent = wave;
            _next = null;
            wave.Timer!.Dispose();
            wave.Started.SetResult(wave);
        }
    }
}
