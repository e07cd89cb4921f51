using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>
/// What a route needs, and how the audit log records it. <see cref="AccessMiddleware"/> refuses a route that has no rule. A route
/// that names a bucket or a key also checks it, through <see cref="RequestAccess"/>. Immutable.
/// </summary>
/// <param name="Role">The least role; null if the route needs no login.</param>
internal sealed record RouteRule(Role? Role)
{
    /// <summary>The route value that names an account.</summary>
    public const string AccountValue = "account";

    /// <summary>The rule of health checks, to which load balancers send no credentials.</summary>
    public static readonly RouteRule Open = new(Role: null);

    public static readonly RouteRule Read = new(Core.Accounts.Role.Read), Write = new(Core.Accounts.Role.Write);

    /// <summary>The rule of an administrative request that changes nothing.</summary>
    public static readonly RouteRule Admin = new(Core.Accounts.Role.Admin);

    /// <summary>The name of an administrative change in the audit log; null for any other request.</summary>
    public string? Action { get; private init; }

    /// <summary>Whether an operation consists of many such requests. The audit log then has one success a minute.</summary>
    public bool IsBatch { get; init; }

    /// <summary>Whether the account in <see cref="AccountValue"/> may itself send the request, whatever its role.</summary>
    public bool AllowsOwner { get; init; }

    /// <summary>The command that the request counts as, for an account with rules; null if the route checks that.</summary>
    public string? Command { get; private init; }

    /// <summary>The parameters that the handler reads from the request itself: see <see cref="IgnoredInput"/>.</summary>
    public string[] Parameters { get; private init; } = [];

    /// <summary>Whether the handler itself refuses the parameters that it does not know.</summary>
    public bool ChecksParameters { get; private init; }

    /// <summary>Whether it is a change that evaluates If-Match and If-None-Match.</summary>
    public bool TakesConditions { get; init; }

    private string[] Recorded { get; init; } = [];

    /// <summary>Returns the rule of an administrative change.</summary>
    /// <param name="action">Its name in the audit log.</param>
    /// <param name="recorded">The route values and parameters to record. Others are omitted, since they may be secrets.</param>
    public static RouteRule Change(string action, params string[] recorded) =>
        Admin with { Action = action, Recorded = recorded, Parameters = recorded };

    public RouteRule As(string command) => this with { Command = command };

    public RouteRule Taking(params string[] parameters) => this with { Parameters = [.. Parameters, .. parameters] };

    public RouteRule CheckingParameters() => this with { ChecksParameters = true };

    /// <summary>Returns the error message if a login may not send the request, or null if it may.</summary>
    public string? Refusal(Login login, string? namedAccount) => login.Refusal(
        Access.Of(AllowsOwner && namedAccount == login.Account ? Core.Accounts.Role.Read : Role!.Value).As(Command));

    public IEnumerable<string> DetailOf(HttpRequest request) =>
        from name in Recorded
        let value = request.RouteValues[name] as string ?? (string?)request.Query[name]
        where value is not null
        select $"{name}={value}";
}
