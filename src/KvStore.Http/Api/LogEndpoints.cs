using System.Globalization;
using KvStore.Backups.Full;
using KvStore.Data;
using KvStore.Http.Contracts.Backups;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes with which <c>kv backup</c> seals, reads and releases a node's commit log. It calls them every few seconds, so the
/// audit log has only a reader's checkpoints and its end.
/// </summary>
internal static class LogEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, CheckpointEndpoints disk)
    {
        routes.MapRead("/v1/log", (string? node) => At(node, log =>
            ApiResults.Of(new LogResponse(log.Position(), log.RetainedBytes, [.. log.Readers]))))
            .Needs(RouteRule.Admin).Returns<LogResponse>();
        routes.MapPost("/v1/log/seal", (string? node, long stamp) =>
            At(node, log => ApiResults.Of(new SealResponse(log.Seal(stamp)))))
            .Needs(RouteRule.Admin).Returns<SealResponse>();
        routes.MapRead(
            "/v1/log/readers/{name}",
            (HttpResponse response, string? node, string name, ulong after, ulong? through, int? maxBytes, long? imageOffset) =>
                At(node, log =>
                    Send(response, log.Read(name, after, through ?? ulong.MaxValue, maxBytes ?? int.MaxValue, imageOffset))))
            .Needs(RouteRule.Admin).Returns(ResponseShape.Bytes);
        routes.MapPost(
            "/v1/log/readers/{name}/release",
            (string? node, string name, ulong through, long? restorableFrom, long? restorableThrough) =>
                At(node, log => Release(log, name, through, restorableFrom, restorableThrough)))
            .Needs(RouteRule.Admin).Returns<DoneResponse>();
        routes.MapDelete("/v1/log/readers/{name}", (string? node, string name) => At(node, log =>
        {
            log.Drop(name);
            return ApiResults.Done();
        })).Needs(RouteRule.Change("log reader drop", "name")).Returns<DoneResponse>();

        // Behind a load balancer, a backup would otherwise mix the logs of several nodes.
        Task<IResult> At(string? node, Func<NodeLog, IResult> work) => disk.AtDisk(own =>
            node is null || node == own.Log.Node.ToString()
                ? work(own.Log)
                : throw new BackupException(
                    $"The request is for another node than {own.Log.Node}. Nothing was changed. Use each node's own address."));
    }

    private static IResult Send(HttpResponse response, LogPiece? piece)
    {
        if (piece is null)
            return ApiResults.Refused(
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
        return ApiResults.Done();
    }
}
