using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>The type, size and expiry of a key.</summary>
/// <param name="Type">The type. A plain value or a counter is <see cref="ObjectType.Bytes"/>.</param>
/// <param name="Size">The number of items or stream entries, or of bytes for a plain value.</param>
/// <param name="ExpiresAt">The expiry time; null for never.</param>
public sealed record KeyDescription(ObjectType Type, long Size, DateTimeOffset? ExpiresAt)
{
    /// <summary>Converts a stored expiry, where 0 means none. One beyond the range of dates becomes the latest date.</summary>
    internal static DateTimeOffset? ExpiryOf(long unixMilliseconds) => unixMilliseconds == 0
        ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMilliseconds, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
