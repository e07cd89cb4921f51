namespace KvStore.Core.PartitionLogs;

internal static class Times
{
    /// <summary>Returns the earliest of the times that are set, or null.</summary>
    public static TimeSpan? Earliest(params ReadOnlySpan<TimeSpan?> times)
    {
        TimeSpan? earliest = null;
        foreach (var time in times)
        {
            if (earliest is null || time < earliest) earliest = time;
        }
        return earliest;
    }

    public static TimeSpan Longest(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
