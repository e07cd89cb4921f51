using KvStore.Core.Identity;

namespace KvStore.Core.Buckets;

/// <summary>The settings of a bucket's change feed.</summary>
/// <param name="Retention">The time for which a node keeps an entry.</param>
/// <param name="MaxBytes">The size above which a node drops its oldest entries earlier.</param>
/// <param name="Since">The epoch from which the feed is unbroken. A position from before it is void.</param>
internal sealed record FeedSettings(TimeSpan Retention, long MaxBytes, RingEpoch Since)
{
    public const long DefaultBytes = 1L << 30, MinBytes = 1 << 20;

    public static readonly TimeSpan MinRetention = TimeSpan.FromMinutes(1), MaxRetention = TimeSpan.FromDays(366);

    /// <summary>Returns a sentence that describes why the settings are invalid, or null if they are valid.</summary>
    public string? Problem()
    {
        var isValidTime = Retention >= MinRetention && Retention <= MaxRetention && Retention.Milliseconds == 0;
        if (!isValidTime) return "Changes are kept for 1 minute to 366 days, in whole seconds. 0 turns the feed off.";
        return MaxBytes < MinBytes ? "A node keeps at least 1 MiB of a bucket's changes." : null;
    }
}

/// <summary>A request to change <see cref="FeedSettings"/>. A null field keeps its value.</summary>
/// <param name="Retention">Zero turns the feed off.</param>
/// <param name="MaxBytes">The new size limit.</param>
internal readonly record struct FeedEdit(TimeSpan? Retention, long? MaxBytes)
{
    /// <summary>Returns the settings after the edit, or null if the bucket then has no feed.</summary>
    public FeedSettings? ApplyTo(FeedSettings? before, RingEpoch epoch)
    {
        var retention = Retention ?? before?.Retention ?? TimeSpan.Zero;
        if (retention == TimeSpan.Zero) return null;
        return new FeedSettings(retention, MaxBytes ?? before?.MaxBytes ?? FeedSettings.DefaultBytes, before?.Since ?? epoch);
    }
}
