using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Http.WebUi;

/// <summary>Requests the report of a member, which may be this node.</summary>
internal static class MemberReports
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns null if the member has no link, or for any other reply, such as that of an overloaded link.</summary>
    /// <exception cref="TimeoutException">The member did not reply in time.</exception>
    public static async Task<Reported?> Ask(KvNode node, NodeId member, AskReport ask)
    {
        if (node.DescriptionOf(member) is null) return null;
        var asked = member == node.Settings.Id ? node.Supervisor : node.ReplicasOf(member);
        if (asked.IsNobody()) return null;
        try
        {
            return await asked.Ask<object>(ask, Timeout) as Reported;
        }
        catch (AskTimeoutException silence)
        {
            throw new TimeoutException(silence.Message, silence);
        }
    }
}
