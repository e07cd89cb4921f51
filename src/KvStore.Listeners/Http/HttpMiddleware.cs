using System.Net;
using KvStore.Listeners.Settings;
using KvStore.Node.Accounts;
using Microsoft.AspNetCore.Builder;

namespace KvStore.Listeners.Http;

/// <summary>Installs the middleware that every HTTP request passes through, in this order, before it reaches a route.</summary>
internal static class HttpMiddleware
{
    public static void Use(IApplicationBuilder app, HttpListenerSettings listener, Authenticator accounts, string? nodeName)
    {
        var origin = new SameOriginMiddleware(IPAddress.IsLoopback(listener.Endpoint.Address), listener.Public.Host)
        {
            NodeName = nodeName,
            IsOpen = () => listener.Password.Length == 0 && accounts.AdmitsAnonymous,
        };
        var access = new AccessMiddleware(accounts, listener.Password);
        app.Use(next => context => origin.Check(context, next));
        app.Use(next => context => access.Check(context, next));
        app.Use(next => context => TimeoutMiddleware.Check(context, next));
        app.Use(next => context => ErrorResponses.Give(context, next));
        app.Use(next => context => BodyParameters.Read(context, next));
    }
}
