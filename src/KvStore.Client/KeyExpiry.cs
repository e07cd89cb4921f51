namespace KvStore.Client;

/// <summary>
/// The expiry of one write to a typed bucket. A <see cref="TimeSpan"/> and a <see cref="DateTimeOffset"/> convert to it. The
/// default value uses <see cref="BucketOptions{T}.TimeToLive"/>, as a write without this argument does. Immutable.
/// </summary>
public readonly record struct KeyExpiry
{
    /// <summary>
    /// Leaves the expiry of an existing key as it is. A new key gets <see cref="BucketOptions{T}.TimeToLive"/>.
    /// </summary>
    public static KeyExpiry Keep => new() { IsKept = true };

    /// <summary>The time after the write at which the key expires; null unless <see cref="After"/> has set it.</summary>
    public TimeSpan? TimeToLive { get; private init; }

    /// <summary>The time at which the key expires; null unless <see cref="At"/> has set it.</summary>
    public DateTimeOffset? ExpiresAt { get; private init; }

    /// <summary>Whether this is <see cref="Keep"/>.</summary>
    public bool IsKept { get; private init; }

    /// <summary>The key expires this long after the write. The write refuses a time that is not above zero.</summary>
    public static KeyExpiry After(TimeSpan timeToLive) => new() { TimeToLive = timeToLive };

    /// <summary>The key expires at this time. If it has passed, the key has no value after the write.</summary>
    public static KeyExpiry At(DateTimeOffset expiresAt) => new() { ExpiresAt = expiresAt };

    /// <inheritdoc cref="After"/>
    public static implicit operator KeyExpiry(TimeSpan timeToLive) => After(timeToLive);

    /// <inheritdoc cref="At"/>
    public static implicit operator KeyExpiry(DateTimeOffset expiresAt) => At(expiresAt);

    internal static void Check(KeyExpiry expiry)
    {
        if (expiry.TimeToLive <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(
                nameof(expiry), expiry.TimeToLive, "A time to live must be above zero. Nothing was written.");
    }
}
