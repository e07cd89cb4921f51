using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Node.Accounts;
using KvStore.Ports.Runtime;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// Logs a request in, applies the <see cref="RouteRule"/> of its route, and audits administrative changes. Thread-safe.
/// <para>Invariants: (1) a route without a rule never runs; (2) a change is in the audit log before its response is sent.</para>
/// </summary>
internal sealed class AccessMiddleware(Authenticator accounts, LoginPort port)
{
    private readonly HttpLogins _logins = new(accounts, port);
    private readonly MinuteCounter _batches = new(ListenerRuntime.Machine.Time);

    public static IResult Denied(string message) => ApiResults.Refused(StatusCodes.Status403Forbidden, message);

    /// <summary>Returns the response to a failed login.</summary>
    public static IResult NotLoggedIn(HttpResponse response, LoginResult result, string? advice = null)
    {
        if (result.IsTemporary) response.Headers.RetryAfter = "1";
        else response.Headers.WWWAuthenticate = BasicCredentials.Challenge;
        var login = result.Failure.ToString().ToLowerInvariant();
        return ApiResults.Of(
            new LoginErrorResponse("refused", result.Message, login, advice),
            result.Failure switch
            {
                LoginFailure.Throttled => StatusCodes.Status429TooManyRequests,
                LoginFailure.Unconfirmed => StatusCodes.Status503ServiceUnavailable,
                _ => StatusCodes.Status401Unauthorized,
            });
    }

    public Task Check(HttpContext context, RequestDelegate next)
    {
        // A request that matches no route gets 404 or 405.
        var rule = context.GetEndpoint() is RouteEndpoint route ? route.Metadata.GetMetadata<RouteRule>()
            : SameOriginMiddleware.IsAboutHealth(context.Request.Path) ? RouteRule.Open
            : RouteRule.Read;
        return rule is null
            ? Denied("This route has no access rule, so no account may use it. Nothing was changed. Report this as a bug.")
                .ExecuteAsync(context)
            : rule.Role is null ? next(context) : Serve(context, rule, next);
    }

    private static AuditOutcome OutcomeOf(int status) => status switch
    {
        < StatusCodes.Status400BadRequest => AuditOutcome.Done,
        StatusCodes.Status403Forbidden => AuditOutcome.Denied,
        < StatusCodes.Status500InternalServerError => AuditOutcome.Refused,
        _ => AuditOutcome.Unknown,
    };

    private async Task Serve(HttpContext context, RouteRule rule, RequestDelegate next)
    {
        var result = await _logins.LogIn(context);
        if (result.Login is null)
        {
            await NotLoggedIn(context.Response, result, port.Advice).ExecuteAsync(context);
            return;
        }
        using var access = new RequestAccess(context, result.Login, rule);
        context.Features.Set(access);
        if (access.Refusal is { } refusal)
        {
            if (rule.Role == Role.Admin) await Record(context, rule, access, AuditOutcome.Denied);
            await Denied(refusal).ExecuteAsync(context);
        }
        else if (rule.Action is null) await next(context);
        else await Audited(context, rule, access, next);
    }

    private async Task Audited(HttpContext context, RouteRule rule, RequestAccess access, RequestDelegate next)
    {
        Task? recorded = null;
        context.Response.OnStarting(() => Once(OutcomeOf(context.Response.StatusCode)));
        try
        {
            await next(context);
            await Once(OutcomeOf(context.Response.StatusCode));
        }
        finally
        {
            await Once(AuditOutcome.Unknown);
        }

        Task Once(AuditOutcome outcome) => recorded ??= Record(context, rule, access, outcome);
    }

    private Task Record(HttpContext context, RouteRule rule, RequestAccess access, AuditOutcome outcome)
    {
        var action = rule.Action ?? $"{context.Request.Method} {((RouteEndpoint)context.GetEndpoint()!).RoutePattern.RawText}";
        var detail = string.Join(' ', rule.DetailOf(context.Request).Append(access.Detail)).Trim();
        var caller = _logins.CallerOf(context);
        return rule.IsBatch && outcome == AuditOutcome.Done
            && _batches.Add($"{access.Login.Account} {caller.Host} {action} {detail}") > 1
                ? Task.CompletedTask
                : accounts.Audit.Record(caller, access.Login, action, detail, outcome);
    }
}
