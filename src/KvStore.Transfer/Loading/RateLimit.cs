using System.Threading.RateLimiting;
using KvStore.Core;

namespace KvStore.Transfer.Loading;

/// <summary>Limits the number of keys or items per second. It serves one caller at a time.</summary>
internal sealed class RateLimit : IDisposable
{
    /// <summary>A unit costs this many tokens, so that each period adds a whole number of them at any rate.</summary>
    private const int PeriodsPerSecond = 20;

    private readonly TokenBucketRateLimiter _tokens;

    private RateLimit(int rate)
    {
        // A smaller bucket would overflow while the largest batch waits, and the rate would not be reached.
        var capacity = (BatchSize(rate, int.MaxValue) * PeriodsPerSecond) + rate;
        _tokens = new TokenBucketRateLimiter(new TokenBucketRateLimiterOptions
        {
            ReplenishmentPeriod = TimeSpan.FromSeconds(1) / PeriodsPerSecond,
            TokensPerPeriod = rate,
            TokenLimit = capacity,
            QueueLimit = capacity,
        });
    }

    /// <summary>Returns null if there is no rate. A rate that no transfer reaches is lowered, so that its tokens fit.</summary>
    public static RateLimit? Of(int? rate) => rate is { } most ? new RateLimit(Math.Min(most, int.MaxValue / 4)) : null;

    /// <summary>The most units that one request may have: those of a tenth of a second.</summary>
    public static int BatchSize(int? rate, int most) => Math.Clamp(rate / 10 ?? most, 1, most);

    /// <summary>Waits until the rate allows a number of units, which is at most the <see cref="BatchSize"/>.</summary>
    public async Task Wait(int units, CancellationToken cancelled)
    {
        using var lease = await _tokens.AcquireAsync(units * PeriodsPerSecond, cancelled);
        Invariant.Check(lease.IsAcquired, "a rate limit has one caller at a time");
    }

    public void Dispose() => _tokens.Dispose();
}
