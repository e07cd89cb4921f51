using KvStore.Http.Contracts.Maintenance;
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
        routes.MapRead("/v1/compaction", () => Progress(node.Disk.Store)).Needs(RouteRule.Read).Returns<CompactionResponse>();
        routes.MapPost("/v1/compaction", () =>
        {
            // The reply describes the start, even if a small compaction finishes before it is built.
            var bytesBefore = TableBytes(node.Disk.Store.Statistics());
            node.Disk.Store.StartCompaction();
            return Progress(node.Disk.Store, bytesBefore);
        }).Needs(RouteRule.Change("compact")).Returns<CompactionResponse>();
    }

    private static long TableBytes(StoreStatistics statistics) => statistics.Levels.Sum(level => level.Bytes);

    private static IResult Progress(LsmStore store, long? bytesAtStart = null)
    {
        var statistics = store.Statistics();
        return ApiResults.Of(new CompactionResponse(
            Running: bytesAtStart is not null || statistics.CompactionRemainingBytes is not null,
            Abandoned: statistics.CompactionWasAbandoned,
            RemainingBytes: statistics.CompactionRemainingBytes ?? 0,
            TableBytes: bytesAtStart ?? TableBytes(statistics),
            Damage: statistics.Damage.Count,
            DiskFull: statistics.DiskIsFull));
    }
}
