using System.Text.Json;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Journals;
using KvStore.Http.Journals;
using KvStore.Ports.Keys;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes on event journals, for <c>kv journal</c> and the web UI. A 503 can be retried. Thread-safe.</summary>
internal static class JournalEndpoints
{
    private const string Journal = "/v1/journals/{bucket}";

    public static void Map(IEndpointRouteBuilder routes, KeySpaces spaces)
    {
        MapList("/v1/journals", views => views.List());
        MapList($"{Journal}/ids", views => views.Ids());
        MapList($"{Journal}/tags", views => views.Tags());
        MapList($"{Journal}/events", views => views.Events());
        MapList($"{Journal}/snapshots", views => views.Snapshots());
        // The audit log must not keep the id that is being erased.
        routes.MapChange(
            HttpMethods.Post, $"{Journal}/purge", RouteRule.Change("journal purge", "bucket").Taking("id"),
            request => Answer(
                request, spaces, (session, query) => new JournalPurge(session).Run(query.Bucket, query.RequiredId)))
            .Returns<PurgeResponse>();

        void MapList<TRow>(string path, Func<JournalViews, Task<JournalPage<TRow>>> list) => routes.MapRead(
            path, RouteRule.Read.Taking("id", "tag", "prefix", "limit", "after", "last", "max_bytes", "wait"),
            request => Answer(request, spaces, (session, query) => list(new JournalViews(session, query))))
            .Returns<JournalPage<TRow>>();
    }

    private static async Task<IResult> Answer<T>(
        HttpRequest request, KeySpaces spaces, Func<JournalSession, JournalQuery, Task<T>> run)
        where T : ApiResponse
    {
        var response = request.HttpContext.Response;
        ValueResponses.Guard(response);
        try
        {
            var result = await run(
                new JournalSession(spaces, RequestAccess.Of(request).Login, request.HttpContext.RequestAborted),
                new JournalQuery(name => request.RouteValues[name] as string ?? (string?)request.Query[name]));
            if (result is PurgeResponse) return ApiResults.Of(result);
            var body = JsonSerializer.SerializeToUtf8Bytes(result, ApiJson.Escaping);
            var share = spaces.Gateway.Memory.Open();
            response.RegisterForDispose(share);
            return share.TryTake(body.Length) ? Results.Bytes(body, ValueResponses.Json) : ValueResponses.Of(ValueBody.Busy);
        }
        catch (JournalException failure)
        {
            return failure.Problem.Code switch
            {
                JournalException.Missing => ValueResponses.NotFound(failure.Message),
                "UNKNOWN" => ApiResults.Unknown(StatusCodes.Status503ServiceUnavailable, failure.Message),
                _ => ValueResponses.Of(failure.Problem),
            };
        }
    }
}
