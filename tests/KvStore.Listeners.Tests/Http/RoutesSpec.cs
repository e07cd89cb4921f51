using Akka.Actor;
using KvStore.Http.Api;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Redis.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the routes of the HTTP listener, on a single-node cluster.</summary>
public sealed class RoutesSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone)), IAsyncLifetime
{
    private WebApplication _app = null!;
    private List<RouteEndpoint> _routes = null!;

    public async Task InitializeAsync()
    {
        var node = await TestNodes.Start(Sys);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting().AddSingleton(new RespConnections(max: 1));
        builder.WebHost.UseKestrelCore();
        _app = builder.Build();
        IEndpointRouteBuilder routes = _app;
        RingEndpoints.Map(routes, node);
        BucketEndpoints.Map(routes, node);
        StatusEndpoints.Map(routes, node, Address.Parse("akka.tcp://kv@127.0.0.1:4053"));
        _routes = [.. routes.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()];
    }

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task HEAD_is_answered_wherever_GET_is_and_in_the_same_way()
    {
        var read = _routes.Where(route => MethodsOf(route).Contains("GET")).ToList();
        Assert.Contains(read, route => route.RoutePattern.RawText == "/health/ready");
        foreach (var route in read)
        {
            Assert.Contains("HEAD", MethodsOf(route));
            Assert.Equal((await Ask(route, "GET")).Status, (await Ask(route, "HEAD")).Status);
        }
    }

    [Theory]
    [InlineData("?key=%FF%FE")]
    [InlineData("?hex=fffe")]
    public async Task A_key_that_is_not_text_is_named_by_its_bytes(string query)
    {
        foreach (var route in (string[])["/v1/locate", "/v1/explain"])
        {
            var (status, body) = await Ask(_routes.Single(known => known.RoutePattern.RawText == route), "GET", query);
            Assert.Equal(200, status);
            Assert.Contains("\"key\":\"0xfffe\"", body, StringComparison.Ordinal);
        }
    }

    private static IReadOnlyList<string> MethodsOf(RouteEndpoint route) =>
        route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods;

    private async Task<(int Status, string Body)> Ask(RouteEndpoint route, string method, string query = "")
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { RequestServices = _app.Services };
        context.Request.Method = method;
        context.Request.QueryString = new QueryString(query);
        context.Response.Body = body;
        using var access = new RequestAccess(context, Login.Node, RouteRule.Read);
        context.Features.Set(access);
        await route.RequestDelegate!(context);
        return (context.Response.StatusCode, System.Text.Encoding.UTF8.GetString(body.ToArray()));
    }
}
