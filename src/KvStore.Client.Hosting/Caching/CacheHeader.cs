using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client.Hosting.Caching;

/// <summary>
/// The start of a cache entry's value: the bytes <c>KVC1</c>, and then the two numbers as little-endian 64-bit integers. It is
/// stored with the entry because any instance that reads the entry must be able to extend its expiry. Immutable.
/// </summary>
/// <param name="ExpiresAt">The absolute expiry, in milliseconds since 1970; 0 for none.</param>
/// <param name="Sliding">The sliding expiry, in milliseconds; 0 for none.</param>
internal readonly record struct CacheHeader(long ExpiresAt, long Sliding)
{
    public const int Length = SlidingOffset + sizeof(long);

    private const int ExpiresAtOffset = 4, SlidingOffset = ExpiresAtOffset + sizeof(long);

    private static ReadOnlySpan<byte> Marker => "KVC1"u8;

    /// <summary>Of two absolute expiries, the earlier one applies.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The absolute expiry has passed.</exception>
    public static CacheHeader Of(DistributedCacheEntryOptions options, long now)
    {
        var absolute = options.AbsoluteExpiration?.ToUnixTimeMilliseconds();
        if (absolute <= now)
            throw new ArgumentOutOfRangeException(
                nameof(options), options.AbsoluteExpiration,
                $"AbsoluteExpiration must be after the cluster's time, {DateTimeOffset.FromUnixTimeMilliseconds(now):O}. "
                + "Nothing was written.");
        long?[] expiries = [absolute, now + MillisecondsOf(options.AbsoluteExpirationRelativeToNow)];
        return new CacheHeader(expiries.Min() ?? 0, MillisecondsOf(options.SlidingExpiration) ?? 0);
    }

    /// <summary>Returns null if the value is not a cache entry.</summary>
    public static CacheHeader? Read(ReadOnlySpan<byte> value) => value.Length >= Length && value.StartsWith(Marker)
        ? new CacheHeader(
            BinaryPrimitives.ReadInt64LittleEndian(value[ExpiresAtOffset..]),
            BinaryPrimitives.ReadInt64LittleEndian(value[SlidingOffset..]))
        : null;

    public void Write(Span<byte> value)
    {
        Marker.CopyTo(value);
        BinaryPrimitives.WriteInt64LittleEndian(value[ExpiresAtOffset..], ExpiresAt);
        BinaryPrimitives.WriteInt64LittleEndian(value[SlidingOffset..], Sliding);
    }

    /// <summary>Returns how many milliseconds the entry lives after a use at this time; null if it does not expire.</summary>
    public long? TimeToLive(long now)
    {
        long?[] limits = [ExpiresAt == 0 ? null : ExpiresAt - now, Sliding == 0 ? null : Sliding];
        return limits.Min();
    }

    private static long? MillisecondsOf(TimeSpan? time) => time is { } given ? (long)Math.Ceiling(given.TotalMilliseconds) : null;
}
