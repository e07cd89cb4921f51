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
        routes.MapRead("/v1/stats", () => Stats(node, connections)).Needs(RouteRule.Read);
    }

    private static IResult Stats(KvNode node, RespConnections connections)
    {
        var store = node.Disk.Store.Statistics();
        return Results.Json(new
        {
            schema = 1,
            node_id = node.Settings.Id.ToString(),
            keys = node.Keys,
            items = node.Disk.Rows.Items,
            events = node.Disk.Rows.IfComplete()?.Events,
            snapshots = node.Disk.Rows.IfComplete()?.Snapshots,
            bytes = StatusEndpoints.BytesOf(store),
            tables = store.Levels.Sum(level => level.Tables),
            writes = store.Writes,
            log_syncs = store.LogSyncs,
            flushes = store.Flushes,
            compactions = store.Compactions,
            busy_answers = store.BusyAnswers,
            cache_bytes = store.BlockCacheBytes,
            cache_hits = store.BlockCacheHits,
            cache_misses = store.BlockCacheMisses,
            damage = store.Damage.Count,
            disk_full = store.DiskIsFull,
            requests = node.Requests.Started,
            remote_messages = node.Links.Messages,
            remote_items = node.Links.Items,
            redis_connections = connections.Count,
            redis_connections_ever = connections.Accepted,
            cpu_milliseconds = (long)Environment.CpuUsage.TotalTime.TotalMilliseconds,
            memory_bytes = Environment.WorkingSet,
            heap_bytes = GC.GetTotalMemory(forceFullCollection: false),
        });
    }
}
