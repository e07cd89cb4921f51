using KvStore.Core.Identity;
using KvStore.Http.Api;
using KvStore.Http.WebUi.Responses;
using KvStore.Node;
using Microsoft.AspNetCore.Http;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Http.WebUi;

/// <summary>Collects the slow logs of the members, on request.</summary>
internal static class SlowLogView
{
    /// <summary>The entries have keys and values of every bucket, so the route needs what SLOWLOG GET needs.</summary>
    public static readonly RouteRule Rule = RouteRule.Admin.As("SLOWLOG|GET");

    /// <summary>The members share this number of entries, so that the response of a large cluster stays small.</summary>
    private const int MaxCommands = 512;

    /// <param name="node">This node.</param>
    /// <param name="only">The id of the only member to ask; null or empty for all members.</param>
    public static async Task<IResult> Show(KvNode node, string? only)
    {
        var members = node.Ring.Members.Select(member => member.Id).ToList();
        if (!string.IsNullOrEmpty(only)) members.RemoveAll(member => member.ToString() != only);
        if (members.Count == 0)
            return ApiResults.Refused(
                StatusCodes.Status404NotFound, "That node is not in the ring. Nothing was read. Choose another node.");
        var perNode = Math.Clamp(MaxCommands / members.Count, 1, MaxSlowCommands);
        var nodes = await Task.WhenAll(members.Select(member => Read(node, member, perNode)));
        return WebUiResponses.Of(new SlowLogResponse(perNode, nodes));
    }

    private static async Task<SlowLogResponse.Member> Read(KvNode node, NodeId member, int count)
    {
        var reported = await ReplyOf(node, member, new AskReport(node.Settings.Id) { SlowCommands = count });
        var state = reported?.SlowLog is null ? "no answer" : "read";
        return new SlowLogResponse.Member(member, state, reported?.SlowLog?.SlowerThan, reported?.SlowLog?.Commands ?? []);
    }

    private static async Task<Reported?> ReplyOf(KvNode node, NodeId member, AskReport ask)
    {
        try
        {
            return node.IsReachable(member) ? await MemberReports.Ask(node, member, ask) : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
