namespace KvStore.Core.Paxos;

/// <summary>The timing of the rounds of the ring log.</summary>
internal sealed record PaxosOptions
{
    /// <summary>The time after which a round resends its message to the acceptors that have not voted.</summary>
    public TimeSpan RoundTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The first pause after a lost round; doubled each time, with jitter.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The longest pause between rounds.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the exponential backoff before attempt <paramref name="attempt"/>, jittered down to half.</summary>
    public TimeSpan Backoff(int attempt, ulong random)
    {
        var doubled = Math.Min(BackoffMax.Ticks, BackoffMin.Ticks << Math.Min(attempt, 20));
        return TimeSpan.FromTicks(doubled / 2 + (long)(random % (ulong)(doubled / 2 + 1)));
    }
}
