using KvStore.Core.Links;

namespace KvStore.Core.Handoff;

/// <summary>
/// Decides how many more partitions move at once between sites. Each group of moves spends several round trips on its epochs and
/// fences, so a group should be large enough to last much longer than those. Large partitions therefore move no more at a time
/// than within a site, and need no more memory. Owned by a <see cref="MoveCoordinator"/>.
/// </summary>
internal sealed class MoveWindow
{
    private const int RoundTripsPerGroup = 50, MaxScale = 8, MaxPacedScale = 8;

    /// <summary>The size of the first group, whose duration is not known yet.</summary>
    private const double FirstGroupBytes = 64 << 20;

    private double? _wanted;

    /// <summary>The longest round trip from the coordinator to a member; zero without sites.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>The estimated size of a partition; null if it is unknown.</summary>
    public long? PartitionBytes { get; set; }

    /// <summary>The number of fills whose exchanges fit into a node's memory. A group stops growing there.</summary>
    public int Affordable { get; init; } = int.MaxValue;

    /// <summary>Returns the number of partitions to fill at once.</summary>
    /// <param name="local">The limit within a site.</param>
    /// <param name="isPaced">Whether requests compete with the move.</param>
    /// <param name="unfilled">The partitions that wait or are being filled.</param>
    public int Limit(int local, bool isPaced, int unfilled = int.MaxValue)
    {
        var wanted = _wanted ?? FirstGroupBytes / Math.Max(1, PartitionBytes ?? long.MaxValue);
        var scale = LinkWindow.Scale(RoundTrip, milliseconds: 5, isPaced ? MaxPacedScale : MaxScale);
        var limit = (int)Math.Clamp(wanted, local, Math.Clamp(Affordable, local, local * scale));
        // A small remainder would spend as many round trips as a full group.
        return limit > local && unfilled <= limit + limit / 8 ? unfilled : limit;
    }

    /// <summary>Records how long a partition took to fill, and how many were being filled when it began.</summary>
    public void OnFilled(TimeSpan took, int concurrent) =>
        _wanted = (double)concurrent * RoundTripsPerGroup * RoundTrip.Ticks / Math.Max(1, took.Ticks);

    /// <summary>Forgets the measurement, because the partitions may have grown by the next change.</summary>
    public void Reset() => _wanted = null;
}
