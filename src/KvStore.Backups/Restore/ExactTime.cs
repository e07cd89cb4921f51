using System.Globalization;

namespace KvStore.Backups.Restore;

/// <summary>Writes a restorable time in a form that needs no quotes, and means the same on every machine.</summary>
internal static class ExactTime
{
    public static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
