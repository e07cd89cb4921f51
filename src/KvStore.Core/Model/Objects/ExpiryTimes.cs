namespace KvStore.Core.Objects;

/// <summary>Operations on expiry times, where 0 means never.</summary>
internal static class ExpiryTimes
{
    public static long Earlier(long a, long b) => a == 0 ? b : b == 0 ? a : Math.Min(a, b);
}
