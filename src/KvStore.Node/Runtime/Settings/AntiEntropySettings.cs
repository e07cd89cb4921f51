using KvStore.Core.AntiEntropy;

namespace KvStore.Node.Settings;

/// <summary>Section <c>kv-store.anti-entropy</c>.</summary>
/// <param name="Interval">The interval at which each partition is compared with each other primary.</param>
/// <param name="RetryAfter">The delay before a failed exchange is retried.</param>
/// <param name="Limit">The maximum number of concurrent exchanges that this node starts, and also that it accepts.</param>
/// <param name="Timeout">The time that an exchange waits for the peer.</param>
/// <param name="ReapInterval">The interval at which each partition reaps tombstones.</param>
/// <param name="KeeperInterval">The interval between the tasks of a partition timer.</param>
/// <param name="Exchange">The size limits and timings of one exchange.</param>
internal sealed record AntiEntropySettings(
    TimeSpan Interval, TimeSpan RetryAfter, int Limit, TimeSpan Timeout, TimeSpan ReapInterval, TimeSpan KeeperInterval,
    ExchangeOptions Exchange)
{
    internal static AntiEntropySettings Read(SettingsReader reader)
    {
        var least = TimeSpan.FromMilliseconds(10);
        var most = TimeSpan.FromDays(365);
        var secondLook = reader.Duration("kv-store.anti-entropy.recheck-after", TimeSpan.Zero, TimeSpan.FromMinutes(1));
        var settings = new AntiEntropySettings(
            reader.Duration("kv-store.anti-entropy.interval", least, most),
            reader.Duration("kv-store.anti-entropy.retry-after", least, most),
            reader.Int("kv-store.anti-entropy.max-concurrent", 1, 1000),
            reader.Duration("kv-store.anti-entropy.timeout", least, TimeSpan.FromHours(1)),
            reader.Duration("kv-store.anti-entropy.reap-interval", least, most),
            reader.Duration("kv-store.anti-entropy.maintenance-interval", least, most),
            new ExchangeOptions { SecondLookAfter = secondLook });
        if (reader.AreGood("kv-store.anti-entropy.timeout", "kv-store.anti-entropy.recheck-after")
            && settings.Timeout <= secondLook)
            reader.Mistake(
                "kv-store.anti-entropy.timeout", $"{settings.Timeout} must be longer than recheck-after ({secondLook})");
        return settings;
    }
}
