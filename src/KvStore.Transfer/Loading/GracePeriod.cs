namespace KvStore.Transfer.Loading;

/// <summary>
/// Lets the writes in flight finish after Ctrl-C, so that the saved progress says exactly what was written. Thread-safe.
/// </summary>
internal sealed class GracePeriod : IDisposable
{
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenRegistration _stop;

    /// <param name="stop">Begins the period.</param>
    public GracePeriod(CancellationToken stop) => _stop = stop.Register(() => _ended.CancelAfter(Length));

    /// <summary>The time that a command needs after Ctrl-C, including that for saving its progress.</summary>
    public static TimeSpan StopsWithin => Length + TimeSpan.FromSeconds(5);

    public CancellationToken Ended => _ended.Token;

    public void Dispose()
    {
        _stop.Dispose();
        _ended.Dispose();
    }
}
