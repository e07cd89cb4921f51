using System.Globalization;
using KvStore.Data.Backups;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Listeners.Http;

/// <summary>
/// HTTP routes with which <c>kv backup</c> seals, reads and releases a node's commit log. It calls them every few seconds, so the
/// audit log has only a reader's checkpoints and its end.
/// </summary>
internal static class LogEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, CheckpointEndpoints disk)
    {
        routes.MapRead("/v1/log", () => disk.AtDisk(node => Results.Json(
            new { schema = 1, position = node.Log.Position(), node.Log.RetainedBytes, node.Log.Readers }, BackupJson.Options)))
            .Needs(RouteRule.Admin);
        routes.MapPost("/v1/log/seal", (long stamp) =>
            disk.AtDisk(node => Results.Json(new { schema = 1, seal = node.Log.Seal(stamp) }, BackupJson.Options)))
            .Needs(RouteRule.Admin);
        routes.MapRead(
            "/v1/log/readers/{name}", (HttpResponse response, string name, ulong after, ulong? through, int? maxBytes) =>
                disk.AtDisk(node =>
                    Send(response, node.Log.Read(name, after, through ?? ulong.MaxValue, maxBytes ?? NodeLog.MaxReadBytes))))
            .Needs(RouteRule.Admin);
        routes.MapPost(
            "/v1/log/readers/{name}/release", (string name, ulong through, long? restorableFrom, long? restorableThrough) =>
                disk.AtDisk(node => Release(node.Log, name, through, restorableFrom, restorableThrough)))
            .Needs(RouteRule.Admin);
        routes.MapDelete("/v1/log/readers/{name}", (string name) => disk.AtDisk(node =>
        {
            node.Log.Drop(name);
            return CheckpointEndpoints.Done();
        })).Needs(RouteRule.Change("log reader drop", "name"));
    }

    private static IResult Send(HttpResponse response, LogPiece? piece)
    {
        if (piece is null)
            return CheckpointEndpoints.Refused(
                StatusCodes.Status410Gone,
                "This node has not kept that part of its commit log. Nothing was changed. Take a new checkpoint.");
        response.Headers[NodeLog.LastHeader] = piece.Last.ToString(CultureInfo.InvariantCulture);
        return Results.Bytes(piece.Bytes);
    }

    private static IResult Release(NodeLog log, string name, ulong through, long? earliest, long? latest)
    {
        if (CutMark.TimeOf(earliest ?? 0) is null || CutMark.TimeOf(latest ?? 0) is null)
            return RingEndpoints.Malformed("The restorable times must be milliseconds since 1970. Nothing was changed.");
        log.Release(name, through, CutMark.TimeOf(earliest), CutMark.TimeOf(latest));
        return CheckpointEndpoints.Done();
    }
}
