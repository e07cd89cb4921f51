using System.Globalization;

namespace KvStore.Http.Contracts;

/// <summary>The format of times in the HTTP API.</summary>
internal static class ApiTime
{
    private static readonly long First = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long Last = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>
    /// Formats a time; null for 0. A client may set an expiry beyond the calendar's range, so the time is clamped.
    /// </summary>
    public static string? Of(long milliseconds) => milliseconds == 0
        ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(milliseconds, First, Last))
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
