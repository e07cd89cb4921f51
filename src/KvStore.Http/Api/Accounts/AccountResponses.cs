using System.Security.Cryptography.X509Certificates;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Accounts;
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
        KvNode node, HttpRequest request, AccountChange change, Func<AccountChangeResponse, AccountChangeResponse>? onDone = null)
    {
        var access = RequestAccess.Of(request);
        access.Release();
        if (access.Refusal is { } refusal) return AccessMiddleware.Denied(refusal);
        if (WhyCutsOffNodes(node, change) is { } danger) return ApiResults.RefusedChange(StatusCodes.Status409Conflict, danger);
        var answer = await new AccountChanges(node.RingOwner).Make(change);
        var outcome = answer.Outcome.ToString().ToLowerInvariant();
        var response = new AccountChangeResponse(outcome, answer.Message, answer.Epoch.ToString());
        if (answer.Outcome == RingCommands.Outcome.Done)
        {
            var account = request.RouteValues[RouteRule.AccountValue] is string name ? node.Accounts.Catalogue.Find(name) : null;
            response = response with
            {
                Unconfirmed = [.. answer.Unconfirmed.Select(member => member.ToString())],
                Account = account is null ? null : Shown(node, account),
            };
            if (onDone is not null) response = onDone(response);
        }
        request.HttpContext.Response.Headers.CacheControl = "no-store";
        return ApiResults.Of(response, (answer.Outcome, answer.Problem) switch
        {
            (RingCommands.Outcome.Done, _) => StatusCodes.Status200OK,
            (RingCommands.Outcome.Unknown, _) => StatusCodes.Status503ServiceUnavailable,
            (_, AccountProblem.Invalid) => StatusCodes.Status400BadRequest,
            (_, AccountProblem.NotFound) => StatusCodes.Status404NotFound,
            _ => StatusCodes.Status409Conflict,
        });
    }

    public static AccountDetails Shown(KvNode node, Account account) => new(
        Name: account.Name,
        Enabled: account.IsEnabled,
        Role: account.Rights.Role.Name(),
        Buckets: account.Rights.Buckets.Patterns,
        Keys: account.Rights.Keys.Patterns,
        Channels: account.Rights.Channels.Patterns,
        Rules: [.. StoredRules.Of(account.Rights)],
        Passwords: [.. account.Passwords.Select(hash => new AccountDetails.Password(hash.Id, Instant(hash.CreatedAt)))],
        CertificateNames: account.CertificateNames,
        AccessKeys: [.. account.AccessKeys.Select(key => Shown(node, key))],
        Anonymous: account.IsDefault ? !node.Accounts.Catalogue.DefaultNeedsLogin : account.AcceptsAnyPassword);

    /// <summary>Whether this node's cluster secret decrypts the key.</summary>
    public static bool IsUsable(KvNode node, AccessKey key) =>
        node.Settings.Cluster.Secret is { Length: > 0 } secret && key.Decrypt(secret) is not null;

    public static string? Instant(long seconds) => ApiTime.Of(seconds * 1000);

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

    private static AccountDetails.AccessKey Shown(KvNode node, AccessKey key) =>
        new(key.Id, Instant(key.CreatedAt), IsUsable(node, key));
}
