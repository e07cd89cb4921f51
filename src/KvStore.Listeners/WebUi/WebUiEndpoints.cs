using KvStore.Listeners.Http;
using KvStore.Listeners.Keys;
using KvStore.Listeners.WebUi.Playing;
using KvStore.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Listeners.WebUi;

/// <summary>
/// Serves the web UI at <c>/page/</c> and its private API under <c>/page/api/</c>. For everything else, the web UI is an ordinary
/// client of the HTTP API, behind the same middleware.
/// </summary>
internal static class WebUiEndpoints
{
    private const string Root = "/page";

    /// <summary>
    /// The content security policy. With Trusted Types and no policy, the browser cannot turn any string into markup or script.
    /// </summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    public static void Map(WebApplication app, KvNode node, KeySpaces spaces, Playground? playground)
    {
        app.Use(next => context => Meet(context, next));
        var view = new ClusterView(node, playground);
        Read(app, "/{file?}", request => Task.FromResult(WebUiFiles.Find(request.RouteValues["file"] as string)));
        Read(app, "/api/cluster", request => view.Show(request.Query["epoch"], request.Query["focus"]));
        Read(app, "/api/report", _ => view.OwnReport());
        Read(app, "/api/keys", request => KeySearch.Find(spaces, request));
        Read(app, "/api/accepted", request => KeyEndpoints.Explain(node, null, request.Query["hex"], request.Query["bucket"]));
        app.MapPost(
            $"{Root}/api/playground/{{action}}",
            Answering(request => playground?.Do(request) ?? Task.FromResult(Playground.Absent)));
        app
            .Map(
                $"{Root}/api/through/{{node}}/{{**path}}",
                Answering(request => playground?.Pass(request) ?? Task.FromResult(Playground.Absent)))
            .WithMetadata(RawBodyMetadata.Instance);
    }

    private static void Read(IEndpointRouteBuilder routes, string path, Func<HttpRequest, Task<IResult>> answer) =>
        routes.MapMethods(Root + path, [HttpMethods.Get, HttpMethods.Head], Answering(answer));

    /// <summary>
    /// Wraps a handler in a plain delegate. ASP.NET compiles other handlers at startup, though most nodes never serve the web UI.
    /// </summary>
    private static RequestDelegate Answering(Func<HttpRequest, Task<IResult>> answer) =>
        async context => await (await answer(context.Request)).ExecuteAsync(context);

    private static Task Meet(HttpContext context, RequestDelegate next)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        if (request.Path == "/" && IsPerson(request)) return Results.Redirect($"{Root}/").ExecuteAsync(context);
        if (!request.Path.StartsWithSegments(Root, StringComparison.OrdinalIgnoreCase)) return next(context);
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-cache";
        headers["Cross-Origin-Resource-Policy"] = headers["Referrer-Policy"] = "same-origin";
        return next(context);
    }

    /// <summary>
    /// Whether the request is a browser navigation. Accept does not tell: load balancers probe the same path, and some accept
    /// HTML.
    /// </summary>
    private static bool IsPerson(HttpRequest request) =>
        HttpMethods.IsGet(request.Method)
        && (request.Headers["Sec-Fetch-Dest"] == "document" || request.Headers.UpgradeInsecureRequests == "1");
}
