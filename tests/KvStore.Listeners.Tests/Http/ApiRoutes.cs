using Akka.Actor;
using KvStore.Http.Api;
using KvStore.Http.Api.Accounts;
using KvStore.Http.Api.Metrics;
using KvStore.Http.Api.OpenApi;
using KvStore.Http.Contracts;
using KvStore.Redis.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Http;

/// <summary>The routes of the HTTP API, for their metadata. They have no node, so they cannot answer.</summary>
internal sealed class ApiRoutes : IDisposable
{
    private readonly WebApplication _app;
    private readonly List<(string Method, RouteEndpoint Route)> _all;

    public ApiRoutes()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting().AddSingleton(new RespConnections(max: 1));
        builder.WebHost.UseKestrelCore();
        _app = builder.Build();
        MetricsEndpoint.Map(_app, null!);
        AccountEndpoints.Map(_app, null!);
        RestoreEndpoints.Map(_app, null!, null!);
        TableEndpoints.Map(_app, null!, null!, null!);
        JournalEndpoints.Map(_app, null!);
        RingEndpoints.Map(_app, null!);
        BucketEndpoints.Map(_app, null!);
        new ChangeEndpoints(null!, null!, CancellationToken.None).Map(_app);
        CheckpointEndpoints.Map(_app, null);
        StatusEndpoints.Map(_app, null!, Address.Parse("akka.tcp://kv@127.0.0.1:4053"));
        ValueEndpoints.Map(_app, null!);
        OpenApiEndpoint.Map(_app);
        _all =
        [
            .. from source in ((IEndpointRouteBuilder)_app).DataSources
               from route in source.Endpoints.OfType<RouteEndpoint>()
               from method in route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? [HttpMethods.Get]
               where !HttpMethods.IsHead(method)
               select (method, route),
        ];
    }

    public IReadOnlyList<(string Method, RouteEndpoint Route)> All => _all;

    /// <summary>Each method and path as the manual writes them, such as "GET /v1/keys/{key}".</summary>
    public IEnumerable<string> Requests =>
        _all.Select(one => $"{one.Method} {one.Route.RoutePattern.RawText!.Replace("**", "", StringComparison.Ordinal)}");

    /// <summary>Returns the records that a route declares for a status.</summary>
    public static IEnumerable<Type> RecordsOf(RouteEndpoint route, int status) =>
        from shape in route.Metadata.GetOrderedMetadata<ResponseShape>()
        where shape.Status == status && typeof(ApiResponse).IsAssignableFrom(shape.Body)
        select shape.Body;

    /// <summary>Returns the route of a request, or null.</summary>
    public RouteEndpoint? Find(string method, string url) =>
        _all.Find(one => one.Method == method && Matches(one.Route, url)).Route;

    public void Dispose() => ((IDisposable)_app).Dispose();

    private static bool Matches(RouteEndpoint route, string url) =>
        new TemplateMatcher(new RouteTemplate(route.RoutePattern), []).TryMatch(url.Split('?')[0], []);
}
