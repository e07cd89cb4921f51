using KvStore.Core.Links;

namespace KvStore.Core.Handoff;

/// <summary>
/// Decides how many more partitions move at once between sites. Each group of moves spends several round trips on its epochs and
/// fences, so a group should be large enough to last much longer than those. Large partitions therefore move no more at a time
/// than within a site, and need no more memory. Owned by a <see cref="MoveCoordinator"/>.
/// </summary>
internal sealed class MoveWindow
{
    private const int RoundTripsPerGroup = 50, MaxScale = 8, MaxPacedScale = 4;

    private double _wanted;

    /// <summary>The longest round trip from the coordinator to a member; zero without sites.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>Returns the number of partitions to fill at once, given the limit within a site.</summary>
    public int Limit(int local, bool isPaced) =>
        (int)Math.Clamp(_wanted, local, local * LinkWindow.Scale(RoundTrip, milliseconds: 5, isPaced ? MaxPacedScale : MaxScale));

    /// <summary>Records how long a partition took to fill, and how many were being filled when it began.</summary>
    public void OnFilled(TimeSpan took, int concurrent) =>
        _wanted = (double)concurrent * RoundTripsPerGroup * RoundTrip.Ticks / Math.Max(1, took.Ticks);

    /// <summary>Forgets the measurement, because the partitions may have grown by the next change.</summary>
    public void Reset() => _wanted = 0;
}
