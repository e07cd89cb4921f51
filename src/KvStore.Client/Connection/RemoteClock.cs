using KvStore.Core.Links;

namespace KvStore.Client.Connection;

/// <summary>
/// What a client knows of a node's monotonic clock, from the readings that arrived on one connection. Pure; has a single owner.
/// <para>Invariant: a translated time has passed on the node when the original has passed on the client. It is early by at most
/// the transit time of the fastest reading, plus the possible drift since then.</para>
/// </summary>
internal sealed class RemoteClock
{
    /// <summary>The age of the last reading at which a request is accompanied by a ping.</summary>
    public static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The age of the last reading at which requests wait for a new one, because the drift may amount to 10 ms.
    /// </summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(20);

    private static readonly double MaxDrift = new LinkOptions().MaxDrift;

    private MessageAge _readings = new(MaxDrift);
    private TimeSpan? _readAt;
    private bool _isPinged;

    public bool IsKnown(TimeSpan now) => now - _readAt < MaxAge;

    public bool TakePing(TimeSpan now)
    {
        if (_isPinged || now - _readAt < RefreshAfter) return false;
        _isPinged = true;
        return true;
    }

    /// <param name="nodeTime">The node's clock.</param>
    /// <param name="pingedAt">The time of the ping that the node answered; null if it did not answer one.</param>
    /// <param name="now">The client's clock.</param>
    public void OnReading(TimeSpan nodeTime, TimeSpan? pingedAt, TimeSpan now)
    {
        // The node's clock has stood still, as that of a suspended machine does, so the earlier readings no longer hold.
        if (_readAt is not null && pingedAt is { } before && nodeTime < Translate(before)) _readings = new MessageAge(MaxDrift);
        _readings.OnReceived(nodeTime, now);
        _readAt = now;
        _isPinged = false;
    }

    /// <summary>Translates a time on the client's clock to the node's. It needs at least one reading.</summary>
    public TimeSpan Translate(TimeSpan time) => _readings.EarliestPeerTime(time);
}
