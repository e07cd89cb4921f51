namespace KvStore.Listeners.Resp.Failover;

/// <summary>
/// What a connection's commands have revealed about its use. StackExchange.Redis sends SENTINEL MASTERS and INFO to every server,
/// and needs different replies from a sentinel and from a master. It sends CLIENT and CONFIG first, but only to a master.
/// </summary>
internal enum ConnectionPurpose
{
    Unknown,

    /// <summary>It has sent SENTINEL MASTERS before any CLIENT or CONFIG. INFO reports the mode sentinel.</summary>
    Discovery,

    /// <summary>It has sent CLIENT, as other libraries do to sentinels too.</summary>
    Either,

    /// <summary>It has sent CONFIG, which Redis Sentinel lacks.</summary>
    Data,
}
