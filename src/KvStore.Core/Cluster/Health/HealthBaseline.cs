namespace KvStore.Core.Health;

/// <summary>The state of the other nodes, with which one node is compared.</summary>
/// <param name="LateShare">The median of <see cref="NodeHealth.LateShare"/>.</param>
/// <param name="UsualLateShare">The median of <see cref="NodeHealth.UsualLateShare"/>.</param>
/// <param name="PeakDelay">The median of <see cref="NodeHealth.PeakDelay"/>.</param>
/// <param name="FastestReply">The shortest time in which one of them replies.</param>
internal readonly record struct HealthBaseline(double LateShare, double UsualLateShare, TimeSpan PeakDelay, TimeSpan FastestReply)
{
    /// <param name="others">At least one node.</param>
    public static HealthBaseline Of(IReadOnlyList<NodeHealth> others)
    {
        return new HealthBaseline(
            Median(static other => other.LateShare), Median(static other => other.UsualLateShare),
            Median(static other => other.PeakDelay), others.Min(static other => other.PeakDelay + other.RoundTrip));

        T Median<T>(Func<NodeHealth, T> figure) => others.Select(figure).Order().ElementAt(others.Count / 2);
    }
}
