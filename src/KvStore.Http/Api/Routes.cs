using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// Maps routes with their rules. Every GET route also accepts HEAD (RFC 9110, 9.1), which load balancers and uptime monitors use.
/// A handler that takes only the request becomes a plain delegate; ASP.NET compiles the others when the node starts.
/// </summary>
internal static class Routes
{
    private static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];

    public static IEndpointConventionBuilder Needs(this IEndpointConventionBuilder route, RouteRule rule) =>
        route.WithMetadata(rule);

    public static IEndpointConventionBuilder MapRead(this IEndpointRouteBuilder routes, string pattern, Delegate answer) =>
        routes.MapMethods(pattern, ReadMethods, answer);

    public static IEndpointConventionBuilder MapRead(
        this IEndpointRouteBuilder routes, string pattern, RouteRule rule, Func<HttpRequest, Task<IResult>> answer) =>
        routes.MapMethods(pattern, ReadMethods, Answering(answer)).Needs(rule);

    public static IEndpointConventionBuilder MapRead(
        this IEndpointRouteBuilder routes, string pattern, RouteRule rule, Func<HttpRequest, IResult> answer) =>
        routes.MapRead(pattern, rule, request => Task.FromResult(answer(request)));

    /// <summary>Maps a change whose parameters may be in the URL or in the body: see <see cref="BodyParameters"/>.</summary>
    public static IEndpointConventionBuilder MapChange(
        this IEndpointRouteBuilder routes, string method, string pattern, RouteRule rule,
        Func<HttpRequest, Task<IResult>> answer) =>
        routes.MapMethods(pattern, [method], Answering(answer)).Needs(rule);

    /// <summary>Maps a route whose handler reads the body itself. The body is never taken for parameters.</summary>
    public static IEndpointConventionBuilder MapWithBody(
        this IEndpointRouteBuilder routes, string method, string pattern, RouteRule rule,
        Func<HttpRequest, Task<IResult>> answer) =>
        routes.MapMethods(pattern, [method], Answering(answer)).Needs(rule).WithMetadata(RawBodyMetadata.Instance);

    public static RequestDelegate Answering(Func<HttpRequest, Task<IResult>> answer) =>
        async context => await (await answer(context.Request)).ExecuteAsync(context);
}
