namespace KvStore.Core.Membership;

/// <summary>The thresholds at which failed requests open a peer's circuit breaker.</summary>
internal sealed record BreakerOptions
{
    /// <summary>The number of consecutive failures that opens the breaker.</summary>
    public int ConsecutiveFailures { get; init; } = 5;

    /// <summary>The failure ratio that opens the breaker, once the period has <see cref="MinRequests"/> requests.</summary>
    public double FailureRatio { get; init; } = 0.5;

    /// <summary>The minimum number of requests in a period for its failure ratio to count.</summary>
    public int MinRequests { get; init; } = 20;

    /// <summary>The period over which failures and successes are counted.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The initial open duration. It doubles with each failed trial.</summary>
    public TimeSpan OpenMin { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum open duration.</summary>
    public TimeSpan OpenMax { get; init; } = TimeSpan.FromSeconds(30);
}
