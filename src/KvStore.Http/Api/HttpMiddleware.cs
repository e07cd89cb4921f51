using System.Net;
using KvStore.Node.Accounts;
using KvStore.Ports.Settings;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Builder;

namespace KvStore.Http.Api;

/// <summary>Installs the middleware that every HTTP request passes through, in this order, before it reaches a route.</summary>
internal static class HttpMiddleware
{
    public static void Use(IApplicationBuilder app, ListenerSettings listeners, Authenticator accounts, string? nodeName)
    {
        var port = listeners.HttpLogin();
        var origin = new SameOriginMiddleware(IPAddress.IsLoopback(listeners.Http.Endpoint.Address), listeners.Http.Public.Host)
        {
            NodeName = nodeName,
            IsOpen = () => port.AdmitsAnonymous && accounts.AdmitsAnonymous,
        };
        var access = new AccessMiddleware(accounts, port);
        app.Use(next => context => origin.Check(context, next));
        app.Use(next => context => access.Check(context, next));
        app.Use(next => context => TimeoutMiddleware.Check(context, next));
        app.Use(next => context => ErrorResponses.Give(context, next));
        app.Use(next => context => BodyParameters.Read(context, next));
        app.Use(next => context => IgnoredInput.Refuse(context, next));
    }
}
