using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Clocks;

/// <summary>
/// One node's readings of the other nodes' wall clocks, and the corrected time that it derives from them. In all methods,
/// <c>wall</c> is the node's raw wall clock and <c>now</c> is its monotonic clock, in milliseconds. Immutable and thread-safe.
/// <para>Invariants: (1) a correction begins only if more than half of at least three clocks are far away on the same side; (2)
/// clocks are never averaged; (3) with fewer than three clocks, a correction continues on the monotonic clock until the wall
/// clock agrees with it or with the only other node.</para>
/// </summary>
internal sealed record ClusterTime
{
    /// <summary>
    /// The allowed offset from the median, in milliseconds. A correction ends at half of this, so that it does not flap.
    /// </summary>
    public const long Tolerance = 1000;

    /// <summary>No other clock is known.</summary>
    public static readonly ClusterTime Alone = new();

    private ClusterTime()
    {
    }

    public ClockState State { get; private init; }

    /// <summary>
    /// Milliseconds by which the wall clock was ahead of the median, or of the only other clock, at the last comparison;
    /// negative if behind.
    /// </summary>
    public long Offset { get; private init; }

    /// <summary>The number of clocks in the last comparison, including this node's.</summary>
    public int Clocks { get; private init; } = 1;

    /// <summary>The last reading of each member, whether or not it can be reached now.</summary>
    private ImmutableDictionary<NodeId, RemoteClockReading> Readings { get; init; } =
        ImmutableDictionary<NodeId, RemoteClockReading>.Empty;

    /// <summary>A wall clock outside of these bounds is outvoted.</summary>
    private RemoteClockReading? Median { get; init; }

    private long Allowed => State == ClockState.Ok ? Tolerance : Tolerance / 2;

    public bool Knows(NodeId peer) => Readings.ContainsKey(peer);

    /// <summary>
    /// Returns the time that the node uses. A jump of its wall clock is corrected immediately, before the next comparison.
    /// </summary>
    public long Correct(long wall, long now) =>
        Median?.OffsetOf(wall, now) is { } offset && Math.Abs(offset) > Allowed ? wall - offset : wall;

    /// <summary>Records the stamp of a peer's message. The clock of a peer that sends none is unknown.</summary>
    public ClusterTime With(NodeId peer, ClockStamp? stamp, long now)
    {
        if (stamp is null) return Knows(peer) ? this with { Readings = Readings.Remove(peer) } : this;
        // An echo from the future belongs to a request of an earlier process of this node.
        if (stamp.Echo is not { } askedAt || askedAt > now) return this;
        var reading = RemoteClockReading.Of(stamp.Wall, askedAt, now);
        return this with
        {
            Readings = Readings.SetItem(peer, Readings.TryGetValue(peer, out var known) ? known.Refine(reading) : reading),
        };
    }

    /// <summary>Compares the wall clock with those of the members that can be reached.</summary>
    public ClusterTime Compare(Func<NodeId, bool> isMember, Func<NodeId, bool> isReachable, long wall, long now)
    {
        var readings = Readings.RemoveRange(Readings.Keys.Where(peer => !isMember(peer)));
        var others = readings.Where(peer => isReachable(peer.Key)).Select(peer => peer.Value.AsOf(now)).ToList();
        var median = others.Count >= 2 ? MedianOf(others, now) : KeptCorrection(others, wall, now);
        var offset = median?.OffsetOf(wall, now) ?? (others is [var only] ? only.OffsetOf(wall, now) : 0);
        var state = Math.Abs(offset) <= Allowed ? ClockState.Ok : median is null ? ClockState.Disputed : ClockState.Corrected;
        return this with { Readings = readings, Median = median, Offset = offset, State = state, Clocks = others.Count + 1 };
    }

    /// <summary>
    /// Returns the time that a majority of a partition's primaries has reached. An unreachable primary counts with its last
    /// reading, so a clock that jumps on an isolated node expires nothing. If too few clocks were ever read, the slowest known
    /// clock decides.
    /// </summary>
    /// <param name="primaries">The partition's primaries.</param>
    /// <param name="self">This node.</param>
    /// <param name="willReport">Whether a reading of a peer can be expected soon.</param>
    /// <param name="now">The monotonic clock.</param>
    public MajorityTime MajorityOf(ImmutableArray<NodeId> primaries, NodeId self, Func<NodeId, bool> willReport, long now)
    {
        var needed = primaries.Length / 2 + (primaries.Contains(self) ? 0 : 1);
        Span<long> offsets = stackalloc long[primaries.Length];
        var known = 0;
        var expected = 0;
        foreach (var peer in primaries)
        {
            // The upper bound: a clock that may equal this node's delays no expiry.
            if (Readings.TryGetValue(peer, out var reading)) offsets[known++] = reading.AsOf(now).High;
            else if (peer != self && willReport(peer)) expected++;
        }
        if (known < needed && known + expected >= needed) return MajorityTime.Unknown;
        if (known == 0) return default;
        offsets[..known].Sort();
        return new MajorityTime
        {
            Reached = now + offsets[Math.Max(0, known - needed)],
            Slowest = now + offsets[0],
            HasAllClocks = known == primaries.Length - (primaries.Contains(self) ? 1 : 0),
        };
    }

    private static RemoteClockReading MedianOf(List<RemoteClockReading> others, long now)
    {
        var majority = (others.Count + 1) / 2 + 1;
        var low = others.Select(other => other.Low).OrderDescending().ElementAt(majority - 1);
        return new RemoteClockReading(low, others.Select(other => other.High).Order().ElementAt(majority - 1), now);
    }

    private RemoteClockReading? KeptCorrection(List<RemoteClockReading> others, long wall, long now) =>
        Correct(wall, now) == wall || (others is [var only] && Math.Abs(only.OffsetOf(wall, now)) <= Allowed) ? null : Median;
}

/// <summary>
/// The sender's clocks in a gossip message. A reply echoes the request's stamp, which gives the requester the round-trip time.
/// </summary>
/// <param name="Wall">The raw wall clock, in milliseconds since 1970 (UTC). Never the corrected one: a correction must not
/// confirm itself.</param>
/// <param name="SentAt">The monotonic clock, in milliseconds.</param>
/// <param name="Echo"><see cref="SentAt"/> of the request if this message is a reply; otherwise null.</param>
internal sealed record ClockStamp(long Wall, long SentAt, long? Echo)
{
    /// <summary>The largest value of any field.</summary>
    public const long Max = (1L << 48) - 1;
}

/// <summary>The result of comparing a node's wall clock with those of the reachable nodes.</summary>
internal enum ClockState
{
    /// <summary>It is close to their median, or there is no other clock.</summary>
    Ok = 0,

    /// <summary>It is far from the median of at least three clocks. The node uses the median.</summary>
    Corrected = 1,

    /// <summary>It is far from the only other clock. Either could be wrong, so the node uses its own.</summary>
    Disputed = 2,
}
