namespace KvStore.Core.Health;

/// <summary>The measured distance to a node in another site. Both times are zero until the first measurement.</summary>
/// <param name="RoundTrip">The shortest recent round trip, which includes no queueing.</param>
/// <param name="Jitter">The time by which a round trip normally exceeds that at most.</param>
internal readonly record struct LinkDistance(TimeSpan RoundTrip, TimeSpan Jitter = default)
{
    /// <summary>The limits of what counts as distance. Any further time counts as the node's delay.</summary>
    public static readonly TimeSpan MaxRoundTrip = TimeSpan.FromMilliseconds(400), MaxJitter = TimeSpan.FromMilliseconds(50);

    public bool IsKnown => RoundTrip > TimeSpan.Zero;

    /// <summary>The time to allow for a round trip.</summary>
    public TimeSpan Allowance => IsKnown ? RoundTrip + Jitter : MaxRoundTrip;
}
