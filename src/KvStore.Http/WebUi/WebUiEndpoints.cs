using KvStore.Core.Accounts;
using KvStore.Http.Api;
using KvStore.Http.WebUi.Playing;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Http.WebUi;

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
        var view = app.Services.GetRequiredService<ClusterView>();
        app.MapRead("/login", RouteRule.Read, LogIn);
        app.MapRead($"{Root}/{{file?}}", RouteRule.Read, request => WebUiFiles.Find(request.RouteValues["file"] as string));
        app.MapRead(
            $"{Root}/api/cluster", RouteRule.Read,
            request => view.Show(
                RequestAccess.Of(request).Login, request.Query["epoch"], request.Query["focus"], request.Query["history"]));
        app.MapRead($"{Root}/api/slow-log", SlowLogView.Rule, request => SlowLogView.Show(node, request.Query["node"]));
        app.MapRead($"{Root}/api/report", RouteRule.Read, _ => view.OwnReport());
        app.MapRead($"{Root}/api/keys", RouteRule.Read.As("SCAN"), request => KeySearch.Find(spaces, request));
        app.MapRead(
            $"{Root}/api/accepted", RouteRule.Admin,
            request => KeyEndpoints.Explain(node, null, request.Query["hex"], request.Query["bucket"]));
        app.MapPost(
                $"{Root}/api/playground/{{action}}",
                Routes.Answering(request => playground?.Do(request) ?? Task.FromResult(Playground.Absent)))
            .Needs(RouteRule.Change("play", "action", "node", "site", "ms"));
        app.Map(
                $"{Root}/api/through/{{node}}/{{**path}}",
                Routes.Answering(request => playground?.Pass(request) ?? Task.FromResult(Playground.Absent)))
            .Needs(RouteRule.Admin).WithMetadata(RawBodyMetadata.Instance);
    }

    /// <summary>
    /// Makes a browser ask for an account, which it never does at a port that admits <c>default</c> without a password. The path
    /// is at the root, because a browser sends credentials unasked only below the directory that asked for them.
    /// </summary>
    private static IResult LogIn(HttpRequest request) => RequestAccess.Of(request).Login.Account == Account.DefaultName
        ? AccessMiddleware.NotLoggedIn(request.HttpContext.Response, LoginResult.Failed(LoginFailure.Required))
        : Results.Redirect($"{Root}/");

    private static Task Meet(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var headers = context.Response.Headers;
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
