using KvStore.Http.Contracts.Nodes;
using KvStore.Node;
using KvStore.Redis.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Http.Api;

/// <summary>
/// A short summary of a node's activity since its start and of its resource usage, for operators. Programs use <c>/metrics</c>,
/// which has more.
/// </summary>
internal static class StatsEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        var connections = routes.ServiceProvider.GetRequiredService<RespConnections>();
        routes.MapRead("/v1/stats", () => Stats(node, connections)).Needs(RouteRule.Read).Returns<StatsResponse>();
    }

    private static IResult Stats(KvNode node, RespConnections connections)
    {
        var store = node.Disk.Store.Statistics();
        return ApiResults.Of(new StatsResponse(
            NodeId: node.Settings.Id.ToString(),
            Keys: node.Keys,
            Items: node.Disk.Rows.Items,
            Events: node.Disk.Rows.IfComplete()?.Events,
            Snapshots: node.Disk.Rows.IfComplete()?.Snapshots,
            Bytes: StatusEndpoints.BytesOf(store),
            Tables: store.Levels.Sum(level => level.Tables),
            Writes: store.Writes,
            LogSyncs: store.LogSyncs,
            Flushes: store.Flushes,
            Compactions: store.Compactions,
            BusyAnswers: store.BusyAnswers,
            CacheBytes: store.BlockCacheBytes,
            CacheHits: store.BlockCacheHits,
            CacheMisses: store.BlockCacheMisses,
            Damage: store.Damage.Count,
            DiskFull: store.DiskIsFull,
            Requests: node.Requests.Started,
            RemoteMessages: node.Links.Messages,
            RemoteItems: node.Links.Items,
            RedisConnections: connections.Count,
            RedisConnectionsEver: connections.Accepted,
            CpuMilliseconds: (long)Environment.CpuUsage.TotalTime.TotalMilliseconds,
            MemoryBytes: Environment.WorkingSet,
            HeapBytes: GC.GetTotalMemory(forceFullCollection: false)));
    }
}
