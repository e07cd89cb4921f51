using Akka.Actor;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>
/// Turns a timeout of one of the node's actors into a 503 that says whether anything may have changed and what to do.
/// </summary>
internal static class TimeoutMiddleware
{
    public static async Task Check(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (AskTimeoutException) when (!context.Response.HasStarted)
        {
            var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await context.Response.WriteAsJsonAsync(ErrorResponse.Unknown(Words(isRead)).WithEmptyEpoch(), ApiJson.Options);
        }
    }

    public static string Words(bool isRead) => isRead
        ? "No answer in time. Nothing was changed. Try again, or ask another node."
        : "No answer in time. The change may still be made. Check its outcome before you try again.";
}
