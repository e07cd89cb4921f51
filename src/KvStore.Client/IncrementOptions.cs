namespace KvStore.Client;

/// <summary>The options of <see cref="IBucket{T}.IncrementAsync"/>. Immutable.</summary>
public sealed record IncrementOptions
{
    /// <summary>The lowest result that is allowed; null for the lowest value of the bucket's type.</summary>
    public long? Minimum { get; init; }

    /// <summary>The highest result that is allowed; null for the highest value of the bucket's type.</summary>
    public long? Maximum { get; init; }

    /// <summary>
    /// The time after which a key that the increment creates expires; null uses <see cref="BucketOptions{T}.TimeToLive"/>. An
    /// existing key keeps its expiry.
    /// </summary>
    public TimeSpan? ExpiryIfNew { get; init; }
}

/// <summary>The outcome of <see cref="IBucket{T}.IncrementAsync"/>.</summary>
/// <param name="IsApplied">False if the result would have been out of bounds, in which case nothing was changed.</param>
/// <param name="Value">The key's value after the call; 0 if it has none.</param>
public readonly record struct IncrementOutcome(bool IsApplied, long Value);
