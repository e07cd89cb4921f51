namespace KvStore.Transfer.Loading;

/// <summary>
/// Sends the writes of an import or a restore, many at a time, and records its progress. The caller forms the writes, and repeats
/// failed ones with a <see cref="RetryPolicy"/>. Not thread-safe.
/// <para>Invariants: (1) the position counts a write only when the cluster has acknowledged it and all earlier ones; (2) with a
/// <see cref="Limit"/>, the stored bound covers a write before that is sent.</para>
/// </summary>
/// <param name="size">The limits on the writes in flight.</param>
/// <param name="progress">The position.</param>
/// <param name="advance">Returns the position after an acknowledged write.</param>
/// <param name="rate">The limit on keys or items per second, or null.</param>
internal sealed class Loader<TPosition, TResult>(
    WindowSize size, ProgressRecord<TPosition> progress, Func<TPosition, TResult, TPosition> advance, int? rate = null)
    : IDisposable
{
    private readonly RateLimit? _pace = RateLimit.Of(rate);

    /// <summary>For writes that a resumed run must not simply repeat; otherwise null.</summary>
    public SendLimit? Limit { get; init; }

    /// <summary>Where to show the progress, and its text after an acknowledged write; null to show none.</summary>
    public (IProgressLine Line, Func<TPosition, TResult, string> TextOf)? Display { get; init; }

    private RequestWindow<TResult> Window => field ??= new(size, Acknowledge);

    /// <summary>
    /// Runs a function that calls <see cref="Send"/>, and waits for its writes. It also waits if the function is cancelled or its
    /// input fails, so that the position says exactly what was written.
    /// </summary>
    public async Task Run(Func<Task> sendAll)
    {
        try
        {
            await SendAndFinish(sendAll);
        }
        finally
        {
            if (Limit is not null) await Limit.SaveExact();
        }
    }

    /// <summary>Starts a write once the rate and the window allow it.</summary>
    /// <param name="write">Sends the write.</param>
    /// <param name="weight">Its share of the window's <see cref="WindowSize.Weight"/>.</param>
    /// <param name="units">The keys or items that it begins. A later part of a large key begins none.</param>
    /// <param name="cancelled">Ends the wait for the rate.</param>
    public async Task Send(Func<Task<TResult>> write, long weight = 0, int units = 0, CancellationToken cancelled = default)
    {
        if (_pace is not null) await _pace.Wait(Math.Max(units, 1), cancelled);
        await Window.WaitForRoom(weight);
        if (Limit is not null) await Limit.BeforeSending(units);
        Window.Add(weight, write());
    }

    public void Dispose() => _pace?.Dispose();

    private async Task SendAndFinish(Func<Task> sendAll)
    {
        try
        {
            await sendAll();
        }
        finally
        {
            await Window.Finish();
        }
    }

    private async Task Acknowledge(TResult result)
    {
        await progress.Advance(advance(progress.Position, result));
        if (Display is { Line.IsDue: true } display) display.Line.Show(display.TextOf(progress.Position, result));
    }
}
