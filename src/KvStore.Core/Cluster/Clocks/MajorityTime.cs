using KvStore.Core.Cells;

namespace KvStore.Core.Clocks;

/// <summary>
/// The latest time shown by the clocks of enough other primaries to form a majority with this node. A command that
/// finds a value expired replaces it permanently, and a timestamp decides which write wins, so one node's clock must decide
/// neither. The default value sets no limit, because no other clock is known.
/// </summary>
internal readonly record struct MajorityTime
{
    /// <summary>
    /// A majority can be reached, but its clocks have not been read yet. This lasts one round trip after a start.
    /// </summary>
    public static readonly MajorityTime Unknown = new() { IsUnknown = true };

    /// <summary>Readings of other clocks are upper bounds, so a smaller difference may be a mere delay.</summary>
    private const long MaxLagMilliseconds = 60_000;

    /// <summary>In milliseconds since 1970 (UTC); null if no other clock is known.</summary>
    public long? Reached { get; init; }

    /// <summary>The time of the slowest other primary; null if no other clock is known.</summary>
    public long? Slowest { get; init; }

    public bool IsUnknown { get; private init; }

    /// <summary>Whether the clocks of all primaries were read. Otherwise a majority may have reached a later time.</summary>
    public bool HasAllClocks { get; init; }

    /// <summary>
    /// The time of a write's timestamp. Every later election has a voter whose clock has reached it. The next leader's writes are
    /// therefore later, also than a write that has reached none of its voters, and that appears afterwards.
    /// </summary>
    /// <param name="wall">This node's time.</param>
    public long WriteTime(long wall) => Math.Min(wall, Reached ?? wall);

    /// <summary>
    /// The time that a voter reports to a new leader. A fast clock is left out if possible, because the leader's timestamps would
    /// follow it beyond the <see cref="WriteTime"/>.
    /// </summary>
    /// <param name="wall">This node's time.</param>
    public long PromiseTime(long wall) => HasAllClocks ? WriteTime(wall) : wall;

    /// <summary>
    /// The time from which the record of a request is kept. If a leader's clock is far behind all others, the next leader would
    /// find the record obsolete at once, and run a repeat of the request again.
    /// </summary>
    /// <param name="wall">This node's time.</param>
    public long RecordTime(long wall) => Slowest is { } others && others - wall > MaxLagMilliseconds ? others : wall;

    /// <summary>Values that expire at or before the result count as expired.</summary>
    /// <param name="wall">This node's time.</param>
    public long ExpiryTime(long wall) => IsUnknown ? 0 : WriteTime(wall);

    /// <summary>
    /// Whether a command must wait for the other clocks. Treating the value as expired could destroy it. Treating it as live
    /// could acknowledge a change that expires immediately.
    /// </summary>
    public bool IsExpiryUncertain(long expiresAt, long wall) => IsUnknown && expiresAt != 0 && expiresAt <= wall;

    /// <summary>The same for the fields of a hash. Their earliest expiry is not known without reading pages.</summary>
    public bool IsExpiryUncertain(CellMap? cells) => IsUnknown && cells is { LatestExpiry: not 0 };

    public MajorityTime After(long milliseconds) =>
        this with { Reached = Reached + milliseconds, Slowest = Slowest + milliseconds };
}
