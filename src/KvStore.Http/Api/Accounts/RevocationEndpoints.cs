using System.Text.RegularExpressions;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Node;
using KvStore.Ports.Runtime;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api.Accounts;

/// <summary>HTTP routes for the list of revoked certificates. A certificate is named by its issuer and serial number.</summary>
internal static partial class RevocationEndpoints
{
    private const string Path = "/v1/revoked-certificates";

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead(Path, RouteRule.Admin, _ => List(node)).Returns<RevocationsResponse>();
        routes.MapChange(
            HttpMethods.Post, Path, RouteRule.Change("cert revoke", "issuer", "serial", "subject"),
            request => Change(node, request, id => new AccountChange.Revoke(new RevokedCertificate(
                id, request.Query["subject"].ToString(), ListenerRuntime.Machine.Time.GetUtcNow().ToUnixTimeSeconds()))))
            .Returns<AccountChangeResponse>();
        routes.MapChange(
            HttpMethods.Delete, Path, RouteRule.Change("cert unrevoke", "issuer", "serial"),
            request => Change(node, request, id => new AccountChange.Unrevoke(id)))
            .Returns<AccountChangeResponse>();
    }

    private static IResult List(KvNode node)
    {
        var certificates = node.Accounts.Catalogue.Revoked.Select(revoked => new RevocationsResponse.Certificate(
            revoked.Id.Issuer, revoked.Id.Serial, revoked.Subject, AccountResponses.Instant(revoked.RevokedAt)));
        return ApiResults.Of(new RevocationsResponse(node.Ring.Epoch.ToString(), [.. certificates]));
    }

    private static async Task<IResult> Change(KvNode node, HttpRequest request, Func<CertificateId, AccountChange> change)
    {
        var issuer = request.Query["issuer"] is [{ } name] ? name : "";
        var serial = request.Query["serial"] is [{ } digits] ? digits : "";
        var isSerial = serial.Any(char.IsAsciiHexDigit) && serial.All(digit => digit == ':' || char.IsAsciiHexDigit(digit));
        if (!isSerial || !issuer.Contains('=', StringComparison.Ordinal))
        {
            return RingEndpoints.Malformed(
                "A certificate is named by its issuer, such as 'CN=KvStore CA', and its serial number in hexadecimal digits. "
                + "Nothing was changed. Give each once, as ?issuer=NAME&serial=DIGITS.");
        }

        // Such a name would match no certificate, and the revocation would have no effect.
        if (HttpMethods.IsPost(request.Method) && EscapedByte().IsMatch(issuer))
        {
            return RingEndpoints.Malformed(
                "The issuer's name has escaped bytes. Nothing was changed. Write the characters themselves, as "
                + "openssl x509 -issuer -nameopt utf8 prints them, or revoke the certificate by its file.");
        }

        return await AccountResponses.Change(node, request, change(CertificateId.Of(issuer, serial)));
    }

    [GeneratedRegex(@"\\x?[0-9A-F]{2}")]
    private static partial Regex EscapedByte();
}
