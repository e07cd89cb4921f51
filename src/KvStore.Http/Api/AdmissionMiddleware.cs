using KvStore.Node.Overload;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>Makes the requests on keys and items wait for admission. Status and administration stay available.</summary>
internal static class AdmissionMiddleware
{
    private static readonly Problem Overloaded = new("BUSY", AdmissionGate.Refusal);

    public static Task Check(AdmissionGate gate, HttpContext context, RequestDelegate next) =>
        gate.IsOpen || !IsOnData(context) ? next(context) : RunInTurn(gate, context, next);

    private static bool IsOnData(HttpContext context) => context.GetEndpoint() is RouteEndpoint { RoutePattern: var route }
        && (route.GetParameter("key") is not null || route.RawText?.EndsWith("/items", StringComparison.Ordinal) == true);

    private static async Task RunInTurn(AdmissionGate gate, HttpContext context, RequestDelegate next) =>
        await (await gate.Admit() ? next(context) : ValueResponses.Of(Overloaded).ExecuteAsync(context));
}
