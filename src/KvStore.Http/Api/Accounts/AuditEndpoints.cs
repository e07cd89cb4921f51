using System.Globalization;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api.Accounts;

/// <summary>The HTTP route that returns the newest entries of this node's audit log.</summary>
internal static class AuditEndpoints
{
    public const int MaxEntries = 10_000;

    private const int UsualEntries = 100;

    private static readonly string[] Parameters = ["limit", "since", "until", "account", "action", "outcome"];
    private static readonly string[] Outcomes = ["done", "refused", "denied", "unknown", "failed"];

    public static void Map(IEndpointRouteBuilder routes, KvNode node) =>
        routes.MapRead("/v1/audit", RouteRule.Admin.Taking(Parameters), request => Read(node, request.Query))
            .Returns<AuditResponse>();

    private static async Task<IResult> Read(KvNode node, IQueryCollection query)
    {
        var account = (string?)query["account"];
        var action = query["action"].ToString();
        var outcome = (string?)query["outcome"];
        var limit = UsualEntries;
        if (query.ContainsKey("limit")
            && !(int.TryParse(query["limit"], CultureInfo.InvariantCulture, out limit) && limit is >= 1 and <= MaxEntries))
            return Invalid($"The limit must be 1 to {MaxEntries}.");
        if (TimeOf(query["since"], DateTimeOffset.MinValue) is not { } since
            || TimeOf(query["until"], DateTimeOffset.MaxValue) is not { } until)
            return Invalid("A time must have the form 2026-01-31T12:00:00Z.");
        if (outcome is not null && !Outcomes.Contains(outcome))
            return Invalid($"The outcomes are {string.Join(", ", Outcomes)}.");
        try
        {
            var entries = await node.Accounts.Audit.Read(limit, Matches);
            return ApiResults.Of(new AuditResponse(node.Settings.Id.ToString(), [.. entries.Select(Shown)]));
        }
        catch (Exception problem) when (problem is IOException or StorageException or UnauthorizedAccessException)
        {
            return ApiResults.RefusedChange(
                StatusCodes.Status500InternalServerError,
                $"The audit log cannot be read: {problem.Message.TrimEnd('.')}. Nothing was changed. Check this node's disk.");
        }

        bool Matches(AuditEntry entry) =>
            entry.Time >= since && entry.Time < until && entry.Account == (account ?? entry.Account)
            && entry.Action.StartsWith(action, StringComparison.Ordinal) && entry.Outcome == (outcome ?? entry.Outcome);
    }

    private static AuditResponse.Entry Shown(AuditEntry entry) => new(
        Time: ApiTime.Of(entry.Time.ToUnixTimeMilliseconds()),
        Account: entry.Account,
        Address: entry.Address,
        Port: entry.Port,
        Action: entry.Action,
        Detail: entry.Detail,
        Outcome: entry.Outcome);

    private static DateTimeOffset? TimeOf(string? text, DateTimeOffset otherwise) => text is null ? otherwise
        : DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time
        : null;

    private static IResult Invalid(string why) => RingEndpoints.Malformed($"{why} Nothing was done.");
}
