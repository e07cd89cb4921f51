namespace KvStore.Node.Gossip;

/// <summary>
/// Counts this process's heartbeats. Owned by the gossip actor, and kept across its restarts: peers would ignore a reset count
/// until it had passed the one that they hold for this start.
/// </summary>
internal sealed class HeartbeatCounter
{
    /// <summary>A count at least as high as any that was sent.</summary>
    public ulong Last { get; private set; }

    /// <summary>Increments the count, before a heartbeat is sent.</summary>
    public ulong Next() => ++Last;
}
