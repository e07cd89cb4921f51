using System.Globalization;
using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Client.Locking;

/// <summary>One owner's claim to a lock, which is a strong key with the value "MILLISECONDS OWNER".</summary>
/// <param name="Key">The lock's key.</param>
/// <param name="Owner">Identifies the owner. No two owners may share it at the same time.</param>
/// <param name="Duration">The time without a renewal after which the lock may be taken from this owner.</param>
/// <param name="RenewEvery">The interval between renewals.</param>
internal sealed record LockTerms(BucketKey Key, string Owner, TimeSpan Duration, TimeSpan RenewEvery)
{
    public byte[] Value { get; } = Encoding.UTF8.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(Duration.TotalMilliseconds)} {Owner}"));

    /// <summary>The holder gives up earlier than a rival takes over, because their clocks may run at different rates.</summary>
    public TimeSpan HeldFor => Duration * 0.9;

    /// <summary>The time after its last renewal at which the key expires, by the nodes' clocks. Null: never.</summary>
    public TimeSpan? ExpiresAfter { get; init; }

    /// <summary>Takes or renews the lock, if its key has a version. Not cancelable, or no holder would release it.</summary>
    public Task<StrongResult> Write(KvClient client, ulong version)
    {
        var expiresAt = DateTimeOffset.FromUnixTimeMilliseconds(client.WallMilliseconds) + ExpiresAfter;
        return client.Strong(Key.Bucket).WriteAsync(
            Key.Key, Value, new StrongPutOptions { ExpectedVersion = version, ExpiresAt = expiresAt });
    }

    public bool IsOwn(StrongResult found) => found.Data is { } value && value.Span.SequenceEqual(Value);

    /// <summary>Returns the duration in a holder's value, or null if the value is not a lock.</summary>
    public static TimeSpan? DurationOf(ReadOnlySpan<byte> value)
    {
        var end = value.IndexOf((byte)' ');
        return end > 0
            && int.TryParse(value[..end], NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
                ? TimeSpan.FromMilliseconds(milliseconds)
                : null;
    }
}
