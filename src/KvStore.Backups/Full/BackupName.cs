using System.Globalization;

namespace KvStore.Backups.Full;

/// <summary>Names a backup after the second in which it started, in UTC: <c>20260131-020000</c>.</summary>
internal static class BackupName
{
    private const string Pattern = "yyyyMMdd-HHmmss";

    public static bool IsValid(string name) => TimeOf(name) is not null;

    /// <summary>A name that sorts after the newest one, even if the clock has been set back.</summary>
    public static string After(string? newest, DateTimeOffset now) =>
        (TimeOf(newest)?.AddSeconds(1) is { } next && next > now ? next : now)
            .UtcDateTime.ToString(Pattern, CultureInfo.InvariantCulture);

    private static DateTimeOffset? TimeOf(string? name) =>
        DateTimeOffset.TryParseExact(name, Pattern, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;
}
