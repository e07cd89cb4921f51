namespace KvStore.Core.Health;

/// <summary>The state of the other nodes, with which one node is compared.</summary>
/// <param name="LateShare">The median of <see cref="NodeHealth.LateShare"/>.</param>
/// <param name="UsualLateShare">The median of <see cref="NodeHealth.UsualLateShare"/>.</param>
/// <param name="PeakDelay">The median of <see cref="NodeHealth.PeakDelay"/>.</param>
/// <param name="FastestReply">The shortest time in which one of them replies.</param>
internal readonly record struct HealthBaseline(double LateShare, double UsualLateShare, TimeSpan PeakDelay, TimeSpan FastestReply)
{
    private const int MaxOnStack = 128;

    /// <param name="others">At least one node.</param>
    public static HealthBaseline Of(IReadOnlyList<NodeHealth> others) => new(
        Median(others, static other => other.LateShare), Median(others, static other => other.UsualLateShare),
        Median(others, static other => other.PeakDelay), others.Min(static other => other.PeakDelay + other.RoundTrip));

    /// <summary>This runs for every watched node at every tick, so it does not allocate.</summary>
    private static T Median<T>(IReadOnlyList<NodeHealth> nodes, Func<NodeHealth, T> figure) where T : unmanaged, IComparable<T>
    {
        var figures = nodes.Count <= MaxOnStack ? stackalloc T[nodes.Count] : new T[nodes.Count];
        for (var i = 0; i < figures.Length; i++) figures[i] = figure(nodes[i]);
        figures.Sort();
        return figures[figures.Length / 2];
    }
}
