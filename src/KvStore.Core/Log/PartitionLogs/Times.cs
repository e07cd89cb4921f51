namespace KvStore.Core.PartitionLogs;

internal static class Times
{
    /// <summary>Returns the earliest of the times that are set, or null.</summary>
    public static TimeSpan? Earliest(params ReadOnlySpan<TimeSpan?> times)
    {
        var earliest = TimeSpan.MaxValue;
        foreach (ref readonly var time in times)
        {
            if (time is { } set && set < earliest) earliest = set;
        }
        return earliest == TimeSpan.MaxValue ? null : earliest;
    }

    public static TimeSpan Longest(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
