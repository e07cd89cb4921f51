namespace KvStore.Core.Health;

/// <summary>The worst figures among the nodes that are reachable and not slow, including this one.</summary>
/// <param name="Baseline">The time of a round trip within the site and a write to disk, without queueing.</param>
/// <param name="Delay">The delay of a probe or of a disk operation.</param>
/// <param name="Unanswered">The number of this node's requests that one peer has not answered.</param>
internal readonly record struct ReplicaLag(TimeSpan Baseline, TimeSpan Delay, int Unanswered)
{
    /// <summary>Whether a healthy peer has just reported that one of its replicas lags.</summary>
    public bool IsReported { get; init; }

    /// <summary>The time that a request may spend between sites.</summary>
    public TimeSpan Transit { get; init; }

    public ReplicaLag Worst(in ReplicaLag other) => new(
        Baseline > other.Baseline ? Baseline : other.Baseline, Delay > other.Delay ? Delay : other.Delay,
        Math.Max(Unanswered, other.Unanswered));
}
