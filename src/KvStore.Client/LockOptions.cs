namespace KvStore.Client;

/// <summary>The options of a lock. Immutable.</summary>
public sealed record LockOptions
{
    /// <summary>The strong bucket that stores the lock. It is created if it does not exist.</summary>
    public string Bucket { get; init; } = "locks";

    /// <summary>
    /// The time without a renewal after which another client may take the lock: 1 second to 1 day. The holder renews it five
    /// times as often.
    /// </summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(15);
}
