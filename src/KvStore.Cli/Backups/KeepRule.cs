using System.Globalization;
using KvStore.Backups.Continuous;

namespace KvStore.Cli.Backups;

/// <summary>The value of <c>--keep</c>: a number of backups, or how far back restores must reach.</summary>
internal sealed record KeepRule(int Count, TimeSpan? Age = null)
{
    public static KeepRule All { get; } = new(int.MaxValue);

    /// <summary>
    /// Returns the time from which backups stay. As in a continuous backup, it counts back from the earlier of the cluster's time
    /// and this machine's, so that a clock that jumps ahead removes nothing.
    /// </summary>
    public DateTimeOffset? CutoffAt(DateTimeOffset clusterTime) => new[] { clusterTime, DateTimeOffset.UtcNow }.Min() - Age;

    /// <summary>Parses text such as <c>3</c>, <c>90m</c> or <c>7d</c>. Returns null if it is invalid.</summary>
    public static KeepRule? Parse(string text)
    {
        long unit = text.LastOrDefault() switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, 'w' => 604_800, _ => 0 };
        if (!int.TryParse(unit == 0 ? text : text[..^1], CultureInfo.InvariantCulture, out var number)) return null;
        if (number < 1 || number * unit > FollowOptions.MaxKeep.TotalSeconds) return null;
        return unit == 0 ? new KeepRule(number) : new KeepRule(1, TimeSpan.FromSeconds(number * unit));
    }
}
