using KvStore.Node.Calls;
using KvStore.Ports.Runtime;
using KvStore.Transport.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// Counts the outcomes of the requests on keys, tables and journals. Health checks, status and administration are left out,
/// because they report faults with the same status codes, also when no application is affected.
/// </summary>
internal static class OutcomeMiddleware
{
    public static Task Count(PortRequests requests, HttpContext context, RequestDelegate next) =>
        TallyOf(requests, context) is { } tally ? Run(tally, context, next) : next(context);

    private static RequestTally? TallyOf(PortRequests requests, HttpContext context)
    {
        if (context.GetEndpoint() is not RouteEndpoint { RoutePattern.RawText: { } route }) return null;
        if (route.EndsWith("/{**key}", StringComparison.Ordinal)) return requests.HttpKeys;
        if (route.StartsWith("/v1/tables", StringComparison.Ordinal)) return requests.HttpTables;
        return route.StartsWith("/v1/journals", StringComparison.Ordinal) ? requests.HttpJournals : null;
    }

    private static async Task Run(RequestTally tally, HttpContext context, RequestDelegate next)
    {
        var time = ListenerRuntime.Machine.Time;
        var startedAt = time.GetTimestamp();
        try
        {
            await next(context);
        }
        catch (Exception problem)
        {
            var waitsForEvents = context.Request.Query.ContainsKey("wait");
            if (!Disconnects.Include(problem)) tally.Count(hasFailed: true);
            else if (context.Response.HasStarted) tally.Count(IsFailure(context.Response.StatusCode));
            else if (!waitsForEvents) tally.CountAbandoned(time.GetElapsedTime(startedAt));
            throw;
        }
        tally.Count(IsFailure(context.Response.StatusCode));
    }

    /// <summary>A full bucket is a limit that the operator has set, and has its own metric.</summary>
    private static bool IsFailure(int status) =>
        status is >= StatusCodes.Status500InternalServerError and not StatusCodes.Status507InsufficientStorage;
}
