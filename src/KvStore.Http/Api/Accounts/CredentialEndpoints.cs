using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Node;
using KvStore.Ports.Runtime;
using KvStore.Ports.Security;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using static KvStore.Http.Api.Accounts.AccountEndpoints;

namespace KvStore.Http.Api.Accounts;

/// <summary>
/// HTTP routes that add and remove an account's passwords, certificate names and access keys.
/// <para>Invariant: an id in a path is repeated only if the account has it, because it may be the secret itself.</para>
/// </summary>
internal sealed class CredentialEndpoints(KvNode node)
{
    /// <summary>How many passwords an account that is not an admin can set in a minute. Each costs a hash and an epoch.</summary>
    public const int MaxOwnPasswordsPerMinute = 5;

    /// <summary>In place of an id, the older of two passwords. Repeating its removal cannot remove the newer one.</summary>
    private const string Older = "older";

    private const string PasswordFields = "password (a string) or generate_password (true), and optionally replace (true)";

    private const int MaxPasswordRequestBytes = 8 * 1024;

    private readonly MinuteCounter _ownPasswords = new(ListenerRuntime.Machine.Time);

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        const string passwords = $"{AccountEndpoints.Path}/passwords", keys = $"{AccountEndpoints.Path}/access-keys";
        const string certificates = $"{AccountEndpoints.Path}/certificates";
        var self = new CredentialEndpoints(node);
        var post = HttpMethods.Post;
        var delete = HttpMethods.Delete;
        routes.MapWithBody(post, passwords, Rule("account password add") with { AllowsOwner = true }, self.AddPassword)
            .Reads<PasswordRequest>().Returns<AccountChangeResponse>();
        routes.MapChange(
            delete, $"{passwords}/{{id}}", Rule("account password remove") with { AllowsOwner = true }, self.RemovePassword)
            .Returns<AccountChangeResponse>();
        routes.MapChange(post, certificates, Rule("account certificate add", "name"), request => self.Certificate(request, true))
            .Returns<AccountChangeResponse>();
        routes.MapChange(
            delete, certificates, Rule("account certificate remove", "name"), request => self.Certificate(request, false))
            .Returns<AccountChangeResponse>();
        routes.MapWithBody(post, keys, Rule("account access-key add"), self.AddAccessKey)
            .Returns<AccountChangeResponse>();
        routes.MapChange(delete, $"{keys}/{{id}}", Rule("account access-key remove"), self.RemoveAccessKey)
            .Returns<AccountChangeResponse>();
    }

    private static bool IsAdmin(HttpRequest request) => RequestAccess.Of(request).Login.Rights.Role == Role.Admin;

    /// <summary>
    /// An owner must have given a password, or the holder of a certificate could outlast its revocation. <c>default</c> is shared
    /// by many clients, so it has no owner.
    /// </summary>
    private IResult? OwnerRefusal(HttpRequest request) =>
        IsAdmin(request)
        || (node.Accounts.Catalogue.Find(NameIn(request)) is { IsDefault: false, AcceptsAnyPassword: false }
            && BasicCredentials.Parse(request.Headers.Authorization) is not null)
            ? null
            : AccessMiddleware.Denied(
                "An account can change its own passwords only if it has logged in with one, and is not 'default'. "
                + "Nothing was changed. Ask an admin.");

    private async Task<IResult> AddPassword(HttpRequest request)
    {
        if (OwnerRefusal(request) is { } refusal) return refusal;
        var body = await JsonBody.Read<PasswordRequest>(request, PasswordFields, MaxPasswordRequestBytes);
        if (!body.TryGet(out var asked, out var problem)) return ValueResponses.Of(problem);
        if (!IsAdmin(request) && _ownPasswords.Add(NameIn(request)) > MaxOwnPasswordsPerMinute)
            return ApiResults.RefusedChange(
                StatusCodes.Status429TooManyRequests,
                $"An account can set {MaxOwnPasswordsPerMinute} passwords in a minute. Nothing was changed. Try again later.");
        if (!(await NewPassword.Of(node, asked.Password, asked.GeneratePassword)).TryGet(out var password, out problem))
            return ValueResponses.Of(problem);
        RequestAccess.Of(request).Detail = $"password_id={password.Hash.Id}{(asked.Replace ? " replace=true" : "")}";
        var change = new AccountChange.Alter(
            NameIn(request),
            account => account with
            {
                Passwords = asked.Replace ? [password.Hash] : account.Passwords.Add(password.Hash),
                AcceptsAnyPassword = false,
            });
        return await AccountResponses.Change(node, request, change, password.AddTo);
    }

    private async Task<IResult> RemovePassword(HttpRequest request)
    {
        if (OwnerRefusal(request) is { } refusal) return refusal;
        var name = NameIn(request);
        var id = (string)request.RouteValues["id"]!;
        var isAdmin = IsAdmin(request);
        if (node.Accounts.Catalogue.Find(name) is { } known && Find(known) is { } found)
            RequestAccess.Of(request).Detail = $"password_id={found.Id}";
        var change = new AccountChange.Alter(
            name, account => account with { Passwords = account.Passwords.Remove(Find(account)!) })
        {
            Precondition = account =>
                Find(account) is null
                    ? $"The account has {(id == Older ? "fewer than two passwords" : "no password with this id")}. "
                        + "kv account show lists the ids."
                : !isAdmin && account.Passwords.Length == 1 ? "This is the account's only password. Add another one first."
                : null,
        };
        return await AccountResponses.Change(node, request, change);

        PasswordHash? Find(Account account) => id == Older
            ? account.Passwords is [var older, _, ..] ? older : null
            : account.Passwords.FirstOrDefault(password => password.Id == id);
    }

    private async Task<IResult> Certificate(HttpRequest request, bool adds)
    {
        if (request.Query["name"] is not [{ } name])
            return RingEndpoints.Malformed("Give the certificate's common name (CN) once, as ?name=NAME. Nothing was changed.");
        var change = new AccountChange.Alter(NameIn(request), account => account with
        {
            CertificateNames = adds ? [.. account.CertificateNames.Union([name])] : account.CertificateNames.Remove(name),
        })
        {
            Precondition = account => adds || account.CertificateNames.Contains(name)
                ? null
                : "The account does not have this certificate name. kv account show lists the names.",
        };
        return await AccountResponses.Change(node, request, change);
    }

    private async Task<IResult> AddAccessKey(HttpRequest request)
    {
        if (node.Settings.Cluster.Secret is not { Length: > 0 } clusterSecret)
            return ApiResults.RefusedChange(
                StatusCodes.Status409Conflict,
                "Access keys are encrypted with kv-store.cluster.secret, which is not set. Nothing was changed. "
                + "Set it to the same long random string on every node.");
        var (key, secret) = NewCredentials.AccessKey(clusterSecret);
        RequestAccess.Of(request).Detail = $"access_key_id={key.Id}";
        return await AccountResponses.Change(
            node, request,
            new AccountChange.Alter(NameIn(request), account => account with { AccessKeys = account.AccessKeys.Add(key) }),
            response => response with { AccessKeyId = key.Id, SecretAccessKey = secret });
    }

    private Task<IResult> RemoveAccessKey(HttpRequest request)
    {
        var id = (string)request.RouteValues["id"]!;
        if (node.Accounts.Catalogue.FindByAccessKey(id) is not null) RequestAccess.Of(request).Detail = $"access_key_id={id}";
        var change = new AccountChange.Alter(
            NameIn(request), account => account with { AccessKeys = account.AccessKeys.RemoveAll(key => key.Id == id) })
        {
            Precondition = account => account.AccessKeys.Any(key => key.Id == id)
                ? null
                : "The account has no access key with this id. kv account show lists the ids.",
        };
        return AccountResponses.Change(node, request, change);
    }
}
