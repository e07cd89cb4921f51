using System.Net.Http.Headers;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Security;

/// <summary>
/// Basic authentication (RFC 7617) for the HTTP port, which browsers, curl and Prometheus support. Health checks are exempt,
/// because load balancers send no password.
/// </summary>
internal sealed class HttpPassword(string password)
{
    private readonly ListenerPassword _password = new(password);

    public Task Check(HttpContext context, RequestDelegate next)
    {
        if (!_password.IsSet || IsAboutHealth(context.Request.Path) || IsSaid(context.Request))
            return next(context);
        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        context.Response.Headers.WWWAuthenticate = "Basic realm=\"KvStore\", charset=\"UTF-8\"";
        return context.Response.WriteAsJsonAsync(new
        {
            schema = 1,
            outcome = "refused",
            message = "The password is missing or wrong. Nothing was changed. "
                + $"Send it as the password of the user '{ListenerPassword.User}'.",
        });
    }

    /// <summary>Whether the path is a health check, which needs no password. <c>OPTIONS *</c> has no path.</summary>
    public static bool IsAboutHealth(PathString path) =>
        !path.HasValue || path == "/" || path.StartsWithSegments("/health", StringComparison.Ordinal);

    private bool IsSaid(HttpRequest request)
    {
        if (!AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var given)
            || !given.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)) return false;
        var said = new byte[given.Parameter?.Length ?? 0];
        if (!Convert.TryFromBase64String(given.Parameter ?? "", said, out var length)) return false;
        var colon = said.AsSpan(0, length).IndexOf((byte)':');
        return colon >= 0 && Encoding.UTF8.GetString(said.AsSpan(0, colon)) is "" or ListenerPassword.User
            && _password.Admits(said.AsSpan(colon + 1, length - colon - 1));
    }
}
