using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api.Accounts;

/// <summary>HTTP routes that show, create, alter and drop accounts. Each change is a new ring epoch.</summary>
internal static class AccountEndpoints
{
    /// <summary>The path of one account.</summary>
    public const string Path = $"/v1/accounts/{{{RouteRule.AccountValue}}}";

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        routes.MapRead("/v1/whoami", RouteRule.Read, WhoAmI).Returns<WhoAmIResponse>();
        routes.MapRead("/v1/accounts", RouteRule.Admin, _ => List(node)).Returns<AccountListResponse>();
        routes.MapRead(Path, RouteRule.Admin with { AllowsOwner = true }, request => Show(node, NameIn(request)))
            .Returns<AccountResponse>();
        routes.MapWithBody(HttpMethods.Put, Path, Rule("account create"), request => Create(node, request))
            .Reads<AccountRequest>().Returns<AccountChangeResponse>();
        routes.MapWithBody(HttpMethods.Patch, Path, Rule("account alter"), request => Alter(node, request))
            .Reads<AccountRequest>().Returns<AccountChangeResponse>();
        routes.MapChange(HttpMethods.Delete, Path, Rule("account drop"), request => Drop(node, request))
            .Returns<AccountChangeResponse>();
        CredentialEndpoints.Map(routes, node);
        RevocationEndpoints.Map(routes, node);
        AuditEndpoints.Map(routes, node);
        AccountRestoreEndpoints.Map(routes, node);
    }

    public static RouteRule Rule(string action, params string[] recorded) =>
        RouteRule.Change(action, [RouteRule.AccountValue, .. recorded]);

    public static string NameIn(HttpRequest request) => (string)request.RouteValues[RouteRule.AccountValue]!;

    private static IResult WhoAmI(HttpRequest request)
    {
        var login = RequestAccess.Of(request).Login;
        var rights = login.Rights;
        return ApiResults.Of(new WhoAmIResponse(
            Name: login.Account,
            Role: rights.Role.Name(),
            Buckets: rights.Buckets.Patterns,
            Keys: rights.Keys.Patterns,
            Channels: rights.Channels.Patterns,
            Rules: [.. StoredRules.Of(rights)]));
    }

    private static IResult List(KvNode node) => ApiResults.Of(new AccountListResponse(
        node.Ring.Epoch.ToString(), [.. node.Accounts.Catalogue.All.Select(account => AccountResponses.Shown(node, account))]));

    private static IResult Show(KvNode node, string name) => node.Accounts.Catalogue.Find(name) is { } account
        ? ApiResults.Of(new AccountResponse(node.Ring.Epoch.ToString(), AccountResponses.Shown(node, account)))
        : ApiResults.RefusedChange(
            StatusCodes.Status404NotFound, "There is no account with this name. Nothing was changed. See kv account list.");

    private static async Task<IResult> Create(KvNode node, HttpRequest request)
    {
        if (!(await JsonBody.Read<AccountRequest>(request, AccountRequestRules.Fields)).TryGet(out var asked, out var problem))
            return ValueResponses.Of(problem);
        if (asked.ProblemOf(NameIn(request), isNew: true) is { } invalid) return ValueResponses.Of(invalid);
        RequestAccess.Of(request).Detail = asked.Describe();
        var account = asked.ApplyTo(new Account(NameIn(request), Rights.All));
        if (!asked.HasPassword) return await AccountResponses.Change(node, request, new AccountChange.Create(account));
        if (!(await NewPassword.Of(node, asked.Password, asked.GeneratePassword)).TryGet(out var password, out problem))
            return ValueResponses.Of(problem);
        RequestAccess.Of(request).Detail += $" password_id={password.Hash.Id}";
        return await AccountResponses.Change(
            node, request, new AccountChange.Create(account with { Passwords = [password.Hash] }), password.AddTo);
    }

    private static async Task<IResult> Alter(KvNode node, HttpRequest request)
    {
        if (!(await JsonBody.Read<AccountRequest>(request, AccountRequestRules.Fields)).TryGet(out var asked, out var problem))
            return ValueResponses.Of(problem);
        if (asked.ProblemOf(NameIn(request), isNew: false) is { } invalid) return ValueResponses.Of(invalid);
        RequestAccess.Of(request).Detail = asked.Describe();
        var change = new AccountChange.Alter(NameIn(request), asked.ApplyTo)
        {
            AllowsAnonymous = asked.Anonymous,
            Precondition = asked.ConflictWith,
        };
        return await AccountResponses.Change(node, request, change);
    }

    /// <summary>Clients normalize /v1/accounts/NAME/passwords/.. to this path with a final slash, so that is refused.</summary>
    private static async Task<IResult> Drop(KvNode node, HttpRequest request) => request.Path.Value is [.., '/']
        ? RingEndpoints.Malformed("The path of an account ends with its name, not with a slash. Nothing was changed.")
        : await AccountResponses.Change(node, request, new AccountChange.Drop([NameIn(request)]));
}
