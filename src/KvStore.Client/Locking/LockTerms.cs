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

    public bool IsOwn(StrongResult found) => found.Data is { } value && value.Span.SequenceEqual(Value);

    /// <summary>Returns the duration in a holder's value, or null if the value is not a lock.</summary>
    public static TimeSpan? DurationOf(ReadOnlySpan<byte> value) =>
        value.IndexOf((byte)' ') is > 0 and var end
        && int.TryParse(value[..end], NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;
}
