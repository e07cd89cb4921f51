namespace KvStore.Core.Gossip;

/// <summary>Timing of gossip and of failure detection.</summary>
internal sealed record GossipOptions
{
    /// <summary>The interval between heartbeats and gossip rounds.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of random peers contacted in each round.</summary>
    public int Fanout { get; init; } = 3;

    /// <summary>
    /// The phi value at which a node counts as unreachable. At 8, such a silence is expected once in 10^8 heartbeats.
    /// </summary>
    public double PhiThreshold { get; init; } = 8.0;

    /// <summary>A pause that is tolerated (garbage collection, a busy machine) and is subtracted from the silence.</summary>
    public TimeSpan AcceptablePause { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The minimum standard deviation, so that very regular heartbeats do not make the detector oversensitive.</summary>
    public TimeSpan MinDeviation { get; init; } = TimeSpan.FromMilliseconds(200);
}
