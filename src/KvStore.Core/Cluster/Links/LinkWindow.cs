namespace KvStore.Core.Links;

/// <summary>
/// Sizes windows by distance. A sender moves one window per round trip, so it keeps its rate only if the window grows with the
/// round trip.
/// </summary>
internal static class LinkWindow
{
    /// <summary>Returns the factor by which a window grows, from 1 to <paramref name="most"/>.</summary>
    /// <param name="roundTrip">The link's round trip without queueing; zero within a site.</param>
    /// <param name="milliseconds">The round trip that the original window covers.</param>
    /// <param name="most">The limit, which bounds the memory.</param>
    public static int Scale(TimeSpan roundTrip, double milliseconds, int most) =>
        Math.Clamp((int)Math.Round(roundTrip.TotalMilliseconds / milliseconds), 1, Math.Max(1, most));
}
