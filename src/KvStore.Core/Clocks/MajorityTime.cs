namespace KvStore.Core.Clocks;

/// <summary>
/// The latest time that enough other primaries of a partition have reached to form a majority with this node. A command that finds a value expired replaces it
/// for good, so one node's clock must not decide that. The default sets no limit: there is no other clock to ask.
/// </summary>
public readonly record struct MajorityTime
{
    /// <summary>A majority can be reached, but its clocks have not been read yet. This lasts one round trip after a start.</summary>
    public static readonly MajorityTime Unknown = new() { IsUnknown = true };

    /// <summary>In milliseconds since 1970 (UTC); null if no other clock is known.</summary>
    public long? Reached { get; init; }

    public bool IsUnknown { get; private init; }

    /// <summary>Values that expire at or before the result count as expired.</summary>
    /// <param name="wall">This node's time.</param>
    public long ExpiryTime(long wall) => IsUnknown ? 0 : Math.Min(wall, Reached ?? wall);

    /// <summary>
    /// Whether a command has to wait for the other clocks. Taking the value for expired could destroy it. Taking it for live could confirm a change that
    /// expires with it at once.
    /// </summary>
    public bool CannotJudge(long expiresAt, long wall) => IsUnknown && expiresAt != 0 && expiresAt <= wall;

    public MajorityTime After(long milliseconds) => this with { Reached = Reached + milliseconds };
}
