using System.Security.Cryptography.X509Certificates;
using KvStore.Core.Accounts;
using KvStore.Node;
using KvStore.Node.RingOwner;
using KvStore.Ports.Security;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Accounts;

/// <summary>
/// Makes changes of the accounts, and builds the responses.
/// <para>Invariant: no response has a hash or a stored secret. A new secret is only in the response that created it.</para>
/// </summary>
internal static class AccountResponses
{
    /// <param name="node">This node.</param>
    /// <param name="request">The request for the change.</param>
    /// <param name="change">The change.</param>
    /// <param name="onDone">Adds fields to the response of a completed change.</param>
    public static async Task<IResult> Change(
        KvNode node, HttpRequest request, AccountChange change, Action<Dictionary<string, object>>? onDone = null)
    {
        var access = RequestAccess.Of(request);
        access.Release();
        if (access.Refusal is { } refusal) return AccessMiddleware.Denied(refusal);
        if (WhyCutsOffNodes(node, change) is { } danger) return Refused(StatusCodes.Status409Conflict, danger);
        var answer = await new AccountChanges(node.RingOwner).Make(change);
        var response = new Dictionary<string, object>
        {
            ["schema"] = 1,
            ["outcome"] = answer.Outcome.ToString().ToLowerInvariant(),
            ["message"] = answer.Message,
            ["epoch"] = answer.Epoch.ToString(),
        };
        if (answer.Outcome == RingCommands.Outcome.Done)
        {
            response["unconfirmed"] = answer.Unconfirmed.Select(member => member.ToString());
            if (request.RouteValues[RouteRule.AccountValue] is string name && node.Accounts.Catalogue.Find(name) is { } account)
                response["account"] = Shown(node, account);
            onDone?.Invoke(response);
        }
        request.HttpContext.Response.Headers.CacheControl = "no-store";
        return Results.Json(response, statusCode: (answer.Outcome, answer.Problem) switch
        {
            (RingCommands.Outcome.Done, _) => StatusCodes.Status200OK,
            (RingCommands.Outcome.Unknown, _) => StatusCodes.Status503ServiceUnavailable,
            (_, AccountProblem.Invalid) => StatusCodes.Status400BadRequest,
            (_, AccountProblem.NotFound) => StatusCodes.Status404NotFound,
            _ => StatusCodes.Status409Conflict,
        });
    }

    public static object Shown(KvNode node, Account account) => new
    {
        name = account.Name,
        enabled = account.IsEnabled,
        role = account.Rights.Role.Name(),
        buckets = account.Rights.Buckets.Patterns,
        keys = account.Rights.Keys.Patterns,
        channels = account.Rights.Channels.Patterns,
        rules = StoredRules.Of(account.Rights),
        passwords = account.Passwords.Select(password => new { id = password.Id, created = Instant(password.CreatedAt) }),
        certificate_names = account.CertificateNames,
        access_keys = account.AccessKeys.Select(
            key => new { id = key.Id, created = Instant(key.CreatedAt), usable = IsUsable(node, key) }),
        anonymous = account.IsDefault ? !node.Accounts.Catalogue.DefaultNeedsLogin : account.AcceptsAnyPassword,
    };

    /// <summary>Whether this node's cluster secret decrypts the key.</summary>
    public static bool IsUsable(KvNode node, AccessKey key) =>
        node.Settings.Cluster.Secret is { Length: > 0 } secret && key.Decrypt(secret) is not null;

    public static string? Instant(long seconds) => KeyEndpoints.Instant(seconds * 1000);

    /// <summary>Returns why a change would separate the nodes, or null. Without a majority, nobody could undo it.</summary>
    public static string? WhyCutsOffNodes(KvNode node, AccountChange change)
    {
        IReadOnlyList<RevokedCertificate> revoked = change switch
        {
            AccountChange.Revoke revoke => [revoke.Certificate],
            AccountChange.Restore restore => restore.Backup.Revoked,
            _ => [],
        };
        if (revoked.Count == 0) return null;
        var members = node.Ring.Members.Select(member => member.Id).ToList();
        var cutOff = members.FindAll(member => node.ChainOf(member)?.Any(IsRevoked) == true);
        var remaining = members.Except(cutOff).Count(node.IsReachable);
        if (cutOff.Count == 0 || 2 * remaining > members.Count) return null;
        return $"The revocation would cut off node {string.Join(", ", cutOff.Select(member => member.Short()))}, and the cluster "
            + "would have no majority. Nothing was changed. First renew the certificates of those nodes, and start all others.";

        bool IsRevoked(X509Certificate2 certificate) => revoked.Any(one => one.Id.Matches(CertificateId.Of(certificate)));
    }

    public static IResult Refused(int status, string message) =>
        Results.Json(new { schema = 1, outcome = "refused", message, epoch = "" }, statusCode: status);
}
