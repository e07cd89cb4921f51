using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node;
using KvStore.Node.RingOwner;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>Resolves node names in console and HTTP requests: a full ID, or a prefix of at least four digits.</summary>
internal static class NodeNames
{
    private const int Shortest = 4;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the matching member or joining node, or null unless exactly one matches.</summary>
    public static async Task<NodeId?> Find(KvNode node, string named)
    {
        if (NodeId.TryParse(named, out var whole) && !whole.IsNone) return whole;
        if (named.Length < Shortest) return null;
        var status = await node.RingOwner.Ask<RingCommands.RingStatus>(RingCommands.GetStatus.Instance, Timeout);
        var joining = status.Staged.OfType<RingChange.Join>().Select(change => change.Member.Id);
        var meant = node.Ring.Members.Select(member => member.Id).Concat(joining).Distinct()
            .Where(id => id.ToString().StartsWith(named, StringComparison.OrdinalIgnoreCase)).ToList();
        return meant.Count == 1 ? meant[0] : null;
    }

    public static IResult Unknown(string named) => RingEndpoints.Malformed(
        $"'{named}' does not identify exactly one node. Nothing was changed. "
        + "'kv ring' shows the ids, and four or more digits are enough.");
}
