namespace KvStore.Http.Contracts.Nodes;

/// <summary>The response to <c>GET /v1/stats</c>.</summary>
internal sealed record StatsResponse(
    string NodeId, long Keys, long Items, long? Events, long? Snapshots, long Bytes, int Tables, long Writes, long LogSyncs,
    long Flushes, long Compactions, long BusyAnswers, long CacheBytes, long CacheHits, long CacheMisses, int Damage,
    bool DiskFull, long Requests, long RemoteMessages, long RemoteItems, long RedisConnections, long RedisConnectionsEver,
    long CpuMilliseconds, long MemoryBytes, long HeapBytes) : ApiResponse;
