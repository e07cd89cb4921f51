using KvStore.Core.Identity;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Wire;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>
/// Refuses a request that names another cluster or node, because an address can pass from one to another at any time. It precedes
/// the login, so that such a request is not taken for a wrong password. Thread-safe.
/// </summary>
internal sealed class AddresseeMiddleware(ClusterId cluster, NodeId node)
{
    private readonly string _cluster = cluster.ToString();
    private readonly string _node = node.ToString();

    public Task Check(HttpContext context, RequestDelegate next)
    {
        if (NamesAnother(context.Request, AddresseeHeaders.Cluster, _cluster))
            return Refuse(context, "a node of another cluster");
        if (NamesAnother(context.Request, AddresseeHeaders.Node, _node))
            return Refuse(context, "another node");
        return next(context);
    }

    private static bool NamesAnother(HttpRequest request, string header, string own)
    {
        var named = request.Headers[header].ToString();
        return named.Length > 0 && !named.Equals(own, StringComparison.OrdinalIgnoreCase);
    }

    private static Task Refuse(HttpContext context, string reached)
    {
        context.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
        var message = $"The request has reached {reached}. Nothing was changed. Check that the intended node runs, "
            + "and that its address, or its kv-store.listeners.http.public-address, leads to it.";
        return context.Response.WriteAsJsonAsync(ErrorResponse.Refused(message), ApiJson.Options);
    }
}
