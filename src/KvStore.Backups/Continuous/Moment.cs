namespace KvStore.Backups.Continuous;

/// <summary>A cut that was sealed. It contains every write that was acknowledged before its time.</summary>
internal readonly record struct Moment(long Stamp, DateTimeOffset Time)
{
    /// <summary>Returns the median of the nodes' clocks. Of two middle values, the caller's clock selects the nearer.</summary>
    public static DateTimeOffset Median(IEnumerable<DateTimeOffset> clocks, DateTimeOffset own)
    {
        var sorted = clocks.Order().ToList();
        var low = sorted[(sorted.Count - 1) / 2];
        var high = sorted[sorted.Count / 2];
        return own - low <= high - own ? low : high;
    }
}

/// <summary>A period in which the archived logs overlap every write quorum.</summary>
internal sealed record RestorableInterval(Moment From, Moment To)
{
    /// <summary>Tells a node that no time can be restored any more.</summary>
    public static RestorableInterval Withdrawn { get; } = new(new(0, DateTimeOffset.UnixEpoch), new(0, DateTimeOffset.UnixEpoch));
}

/// <summary>A bucket was flushed or dropped, or a table deleted. The id is the same in all nodes' logs.</summary>
internal sealed record ArchiveEvent(string Id, long Stamp, DateTimeOffset Time, string Kind, string Name);
