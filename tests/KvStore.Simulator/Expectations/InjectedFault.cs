namespace KvStore.Simulator.Expectations;

/// <summary>One entry of a <see cref="FaultLog"/>. It lasts until its injector sets <see cref="Ended"/>.</summary>
/// <param name="side">The affected nodes.</param>
/// <param name="others">The nodes from which they are cut off; null if they serve nobody, not even themselves.</param>
internal sealed class InjectedFault(TimeSpan began, IReadOnlyCollection<int> side, IReadOnlyCollection<int>? others)
{
    public TimeSpan Began => began;

    public TimeSpan Ended { get; set; } = TimeSpan.MaxValue;

    /// <summary>Whether the nodes may reply although they lack data.</summary>
    public bool IsLossOfData { get; init; }

    /// <summary>Whether requests may still pass in one direction, or at times.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether one node may have to do without another's copy.</summary>
    public bool Hides(int node, int from) => others is null ? side.Contains(node) : IsBetween(node, from);

    /// <summary>Whether no message of a call can have passed between two nodes.</summary>
    public bool Separates(int one, int other, UserCall during) =>
        !IsPartial && IsBetween(one, other) && Began < during.Began && during.Ended < Ended;

    private bool IsBetween(int one, int other) =>
        others is not null && ((side.Contains(one) && others.Contains(other)) || (side.Contains(other) && others.Contains(one)));
}
