using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using KvStore.Node.Accounts;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace KvStore.Ports.Web;

/// <summary>
/// Logs in HTTP requests: with Basic credentials if they have any, otherwise with the connection's certificate or as
/// <c>default</c>. A connection remembers its last login, until its credentials or the accounts change. Thread-safe.
/// </summary>
internal sealed class HttpLogins(Authenticator accounts, LoginPort port)
{
    public static Caller CallerAt(LoginPort port, HttpContext context) => new(
        port, context.Connection is { RemoteIpAddress: { } address } remote ? new IPEndPoint(address, remote.RemotePort) : null,
        context.Connection.ClientCertificate);

    public Caller CallerOf(HttpContext context) => CallerAt(port, context);

    public async ValueTask<LoginResult> LogIn(HttpContext context)
    {
        var header = context.Request.Headers.Authorization.ToString();
        var catalogue = accounts.Catalogue;
        var connection = context.Features.Get<IConnectionItemsFeature>()?.Items;
        if (connection?.TryGetValue(this, out var item) == true && item is Remembered last && last.IsFor(header, catalogue))
            return new LoginResult(last.Login);

        // An open port ignores credentials until there has been an account, because a proxy may forward its own.
        var given = port.AdmitsAnonymous && !catalogue.ChecksCredentials ? null : BasicCredentials.Parse(header);
        var result = given is null
            ? await accounts.LogIn(CallerOf(context))
            : await accounts.LogIn(CallerOf(context), given.User, given.Password);
        if (connection is not null && result.Login is { } login) connection[this] = new Remembered(header, catalogue, login);
        return result;
    }

    private sealed class Remembered(string header, object catalogue, Login login)
    {
        public Login Login => login;

        /// <summary>Compares in constant time, because a proxy sends the requests of several clients on one connection.</summary>
        public bool IsFor(string given, object current) =>
            ReferenceEquals(catalogue, current) && !login.Revoked.IsCancellationRequested
            && (ReferenceEquals(header, given) || CryptographicOperations.FixedTimeEquals(
                MemoryMarshal.AsBytes(header.AsSpan()), MemoryMarshal.AsBytes(given.AsSpan())));
    }
}
