using KvStore.Node;
using KvStore.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes that start a full compaction of this node's store, and report its progress.</summary>
internal static class CompactionEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead("/v1/compaction", () => Progress(node.Disk.Store)).Needs(RouteRule.Read);
        routes.MapPost("/v1/compaction", () =>
        {
            // The reply describes the start, even if a small compaction finishes before it is built.
            var bytesBefore = TableBytes(node.Disk.Store.Statistics());
            node.Disk.Store.StartCompaction();
            return Progress(node.Disk.Store, bytesBefore);
        }).Needs(RouteRule.Change("compact"));
    }

    private static long TableBytes(StoreStatistics statistics) => statistics.Levels.Sum(level => level.Bytes);

    private static IResult Progress(LsmStore store, long? bytesAtStart = null)
    {
        var statistics = store.Statistics();
        return Results.Json(new
        {
            schema = 1,
            running = bytesAtStart is not null || statistics.CompactionRemainingBytes is not null,
            abandoned = statistics.CompactionWasAbandoned,
            remaining_bytes = statistics.CompactionRemainingBytes ?? 0,
            table_bytes = bytesAtStart ?? TableBytes(statistics),
            damage = statistics.Damage.Count,
            disk_full = statistics.DiskIsFull,
        });
    }
}
