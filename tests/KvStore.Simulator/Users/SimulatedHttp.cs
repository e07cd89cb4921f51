using System.Net;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using KvStore.Http.Api;
using KvStore.Node.Accounts;
using KvStore.Ports.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Simulator.Users;

/// <summary>Passes HTTP requests to a simulated node's handlers for values. It replaces Kestrel, routing and logins.</summary>
internal sealed class SimulatedHttp(SimulatedCluster cluster, Func<Task> timeout, string bucket)
{
    private static readonly ServiceProvider Services = new ServiceCollection().AddLogging().BuildServiceProvider();

    public async Task<HttpResponseMessage> Send(int node, HttpRequestMessage request)
    {
        if (cluster.Listener(node) is not { } listener) return new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
        var context = await ContextOf(request);
        var started = new TaskCompletionSource<Task<HttpResponseMessage>>();
        listener.Soon(() => started.SetResult(Serve(listener.Spaces, context)));
        var response = started.Task.Unwrap();
        await Task.WhenAny(response, timeout());
        return response.IsCompleted ? await response : new HttpResponseMessage(HttpStatusCode.GatewayTimeout);
    }

    private static async Task<HttpResponseMessage> Serve(KeySpaces spaces, HttpContext context)
    {
        using var body = new MemoryStream();
        using var access = new RequestAccess(context, Login.Node, RouteRule.Write);
        context.Features.Set(access);
        context.Response.Body = body;
        var endpoints = new ValueEndpoints(spaces);
        await (context.Request.Method switch
        {
            "GET" => Read(endpoints, context),
            "POST" => Increment(endpoints, context),
            _ => Write(endpoints, context),
        });
        await context.Response.CompleteAsync();
        var response = new HttpResponseMessage((HttpStatusCode)context.Response.StatusCode)
        {
            Content = new ByteArrayContent(body.ToArray()),
        };
        if (context.Response.Headers.ETag.ToString() is { Length: > 0 } tag)
            response.Headers.ETag = new EntityTagHeaderValue(tag);
        return response;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task Read(ValueEndpoints endpoints, HttpContext context);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task Write(ValueEndpoints endpoints, HttpContext context);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task Increment(ValueEndpoints endpoints, HttpContext context);

    private async Task<HttpContext> ContextOf(HttpRequestMessage request)
    {
        var target = request.RequestUri!.OriginalString;
        var context = new DefaultHttpContext { RequestServices = Services };
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        context.Request.Method = request.Method.Method;
        context.Request.RouteValues["bucket"] = bucket;
        if (target.Split('?') is [_, var query]) context.Request.QueryString = new QueryString($"?{query}");
        foreach (var (name, values) in request.Headers) context.Request.Headers[name] = values.ToArray();
        if (request.Content is null) return context;
        var body = await request.Content.ReadAsByteArrayAsync();
        context.Request.Body = new MemoryStream(body);
        context.Request.ContentLength = body.Length;
        return context;
    }
}
