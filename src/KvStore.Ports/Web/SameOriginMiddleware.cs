using System.Net;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Ports.Settings;
using Microsoft.AspNetCore.Http;

namespace KvStore.Ports.Web;

/// <summary>
/// Stops web pages on other sites from using a visitor's browser to read data or change the ring.
/// <list type="number">
/// <item>On a loopback listener, the Host header must name this machine or its proxy. This defeats DNS rebinding, where a site
/// resolves its own name to this machine so that the browser treats the listener as same-origin. Health checks are exempt,
/// because load balancers send the name of the balanced service.</item>
/// <item>Another listener has names that it does not know, and programs may use any. If it has neither TLS nor a login, a browser
/// must use a name that no other site can own.</item>
/// <item>A request whose Origin header names anything but this listener or an allowed origin is refused.</item>
/// </list>
/// </summary>
/// <param name="isLoopback">Whether the listener is on loopback.</param>
/// <param name="publicName">The host name that external clients use; null if there is none.</param>
/// <param name="section">The listener's section in the settings.</param>
internal sealed class SameOriginMiddleware(bool isLoopback, string? publicName, string section = "kv-store.listeners.http")
{
    /// <summary>Domains outside the public DNS, in which Docker and Kubernetes name their services.</summary>
    private static readonly string[] PrivateDomains = [".localhost", ".internal", ".svc", ".cluster.local", ".home.arpa"];

    /// <summary>The last Host header that named this machine. Most requests repeat it, and need no parsing.</summary>
    private string? _lastLocalHost;

    /// <summary>The host that the node advertises, to which the web UIs of other nodes link.</summary>
    public string? NodeName { get; init; }

    /// <summary>Returns whether the listener serves requests without a login.</summary>
    public Func<bool> IsOpen { get; init; } = () => true;

    /// <summary>The other sites that may use the listener; null if it has no such setting.</summary>
    public AllowedOrigins? Origins { get; init; }

    /// <summary>Whether the path is that of a health check. <c>OPTIONS *</c> has no path.</summary>
    public static bool IsAboutHealth(PathString path) =>
        !path.HasValue || path == "/" || path.StartsWithSegments("/health", StringComparison.Ordinal);

    public Task Check(HttpContext context, RequestDelegate next) =>
        WhyRefused(context.Request, IsAboutHealth(context.Request.Path)) is { } reason
            ? Refuse(context, reason)
            : next(context);

    /// <summary>Returns the message with which the request must be refused, or null.</summary>
    public string? WhyRefused(HttpRequest request, bool isHealthCheck)
    {
        if (isLoopback && !isHealthCheck && !NamesThisMachine(request))
            return "The request has a host name that is not this machine's. Nothing was changed. "
                + "Use localhost, 127.0.0.1 or [::1]. "
                + $"For a proxy on this machine, set {section}.public-address to the name that clients use.";
        if (!isHealthCheck && !request.IsHttps && IsPlainBrowser(request.Headers) && !IsOwnName(request.Host) && IsOpen())
            return "This port has neither TLS nor a login, so a browser must use a host name that the node knows. Nothing was "
                + $"changed. Use an IP address, or set {section}.public-address to this name.";
        var origin = request.Headers.Origin.ToString();
        return origin.Length == 0 || origin == $"{request.Scheme}://{request.Host}" || Origins?.Contains(origin) == true
            ? null
            : "The request comes from a web page of another site. Nothing was changed. Send it from a program"
                + (Origins is null ? "." : $", or add the page's origin to {section}.allowed-origins.");
    }

    /// <summary>
    /// By the Fetch standard, a browser adds Origin to every write and Accept-Language to every request. A page cannot remove
    /// them, or add Sec-Fetch-Mode, which a browser sends only to localhost and over TLS, as to a proxy.
    /// </summary>
    private static bool IsPlainBrowser(IHeaderDictionary headers) =>
        headers.ContainsKey("Origin") || (headers.ContainsKey("Accept-Language") && !headers.ContainsKey("Sec-Fetch-Mode"));

    private bool NamesThisMachine(HttpRequest request)
    {
        var header = request.Headers.Host.ToString();
        if (header == _lastLocalHost) return true;
        if (!IsThisMachine(request.Host)) return false;
        _lastLocalHost = header;
        return true;
    }

    private bool IsOwnName(HostString host) =>
        IsThisMachine(host) || !host.Host.Contains('.', StringComparison.Ordinal) || IPAddress.TryParse(host.Host, out _)
        || host.Host.Equals(NodeName, StringComparison.OrdinalIgnoreCase)
        || Array.Exists(PrivateDomains, domain => host.Host.EndsWith(domain, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the host is valid for a loopback listener. Browsers always send one; an HTTP/1.0 probe may not.</summary>
    private bool IsThisMachine(HostString host) =>
        !host.HasValue
        || host.Host.Equals(publicName, StringComparison.OrdinalIgnoreCase)
        || host.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host.Host, out var address) && IPAddress.IsLoopback(address));

    private static Task Refuse(HttpContext context, string message)
    {
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        return context.Response.WriteAsJsonAsync(ErrorResponse.Refused(message), ApiJson.Options);
    }
}
