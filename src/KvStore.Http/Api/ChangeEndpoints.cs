using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Changes;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Node.Accounts;
using KvStore.Node.Feeds;
using KvStore.Node.Memory;
using KvStore.Node.Settings;
using KvStore.Ports.Keys;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>HTTP routes that read a bucket's change feed, and keep the positions of named readers.</summary>
/// <param name="feeds">The feeds.</param>
/// <param name="memory">Is charged for the responses.</param>
/// <param name="stopping">Ends the waits, which would delay the node's stop.</param>
internal sealed class ChangeEndpoints(ChangeFeeds feeds, RequestMemory memory, CancellationToken stopping)
{
    private const string Changes = "/v1/buckets/{bucket}/changes", Reader = $"{Changes}/readers/{{reader}}";

    private delegate Task<IResult> Handler(HttpRequest request, Login login, BucketName bucket, RequestMemory.Share share);

    public void Map(IEndpointRouteBuilder routes)
    {
        // A position can be longer than a URL may be, so POST takes it in the body.
        routes.MapMethods(Changes, [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post], Serving(Read))
            .Needs(RouteRule.Read.Taking("position", "from", "wait")).Returns<ChangesResponse>();
        routes.MapMethods(Reader, [HttpMethods.Get, HttpMethods.Head], Serving(Load))
            .Needs(RouteRule.Read).Returns<ReaderResponse>();
        routes.MapPut(Reader, Serving(Commit)).Needs(RouteRule.Read.Taking("position", "previous")).Returns<DoneResponse>();
        routes.MapDelete(Reader, Serving(Remove)).Needs(RouteRule.Read).Returns<DoneResponse>();
    }

    private static string ReaderOf(HttpRequest request) => (string)request.RouteValues["reader"]!;

    private static FeedException Wrong(string rule) => new(FeedFailure.Invalid, $"{rule} Nothing was changed.");

    private static FeedRequest ReadOf(IQueryCollection query)
    {
        var start = (string?)query["from"] switch
        {
            null or "snapshot" => FeedStart.Snapshot,
            "now" => FeedStart.Now,
            _ => throw Wrong("from is snapshot or now."),
        };
        if (SettingValueParser.Duration((string?)query["wait"] ?? "0") is not { } wait || wait > FeedRequest.MaxWait)
            throw Wrong($"wait is a time of up to {FeedRequest.MaxWait.TotalSeconds} seconds, such as 30s.");
        return new FeedRequest(FeedAction.Read) { Position = query["position"].ToString(), Start = start, Wait = wait };
    }

    private static IResult ResponseTo(FeedException refusal) => refusal.Failure switch
    {
        FeedFailure.NoBucket => ValueResponses.NotFound(refusal.Message),
        FeedFailure.Denied => AccessMiddleware.Denied(refusal.Message),
        FeedFailure.Conflict => ApiResults.Refused(StatusCodes.Status409Conflict, refusal.Message),
        FeedFailure.Temporary => ValueResponses.Of(new Problem("TRYAGAIN", refusal.Message)),
        _ => ApiResults.Refused(StatusCodes.Status400BadRequest, refusal.Message),
    };

    private RequestDelegate Serving(Handler handler) => async context =>
    {
        using var share = memory.Open();
        ValueResponses.Guard(context.Response);
        var result = await Run(handler, context.Request, share);
        await share.AwaitClient(result.ExecuteAsync(context), context);
    };

    private static async Task<IResult> Run(Handler handler, HttpRequest request, RequestMemory.Share share)
    {
        try
        {
            return BucketName.TryCreate((string)request.RouteValues["bucket"]!, out var bucket, out var problem)
                ? await handler(request, RequestAccess.Of(request).Login, bucket, share)
                : throw Wrong(problem);
        }
        catch (FeedException refusal)
        {
            return ResponseTo(refusal);
        }
    }

    private async Task<IResult> Read(HttpRequest request, Login login, BucketName bucket, RequestMemory.Share share)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(request.HttpContext.RequestAborted, stopping);
        var page = await feeds.Read(login, bucket, ReadOf(request.Query), share, ended.Token);
        var body = new ChangesResponse([.. page.Items.Select(ChangeEvent.Of)], page.Position, page.IsCurrent);
        return Results.Json(body, ApiJson.Escaping);
    }

    private async Task<IResult> Load(HttpRequest request, Login login, BucketName bucket, RequestMemory.Share share)
    {
        var position = await feeds.Load(login, bucket, ReaderOf(request));
        return ApiResults.Of(new ReaderResponse(position.Length > 0 ? position : null));
    }

    private Task<IResult> Commit(HttpRequest request, Login login, BucketName bucket, RequestMemory.Share share) =>
        request.Query["position"].ToString() is { Length: > 0 } position
            ? Store(request, login, bucket, position)
            : throw Wrong("PUT needs the parameter position.");

    private Task<IResult> Remove(HttpRequest request, Login login, BucketName bucket, RequestMemory.Share share) =>
        Store(request, login, bucket, position: "");

    private async Task<IResult> Store(HttpRequest request, Login login, BucketName bucket, string position)
    {
        var commit = new FeedRequest(FeedAction.Commit)
        {
            Reader = ReaderOf(request), Position = position, Previous = request.Query["previous"].ToString(),
        };
        await feeds.Commit(login, bucket, commit);
        return ApiResults.Done();
    }
}
