using System.Diagnostics;
using KvStore.Core.Placement;

namespace KvStore.Node.RingOwner;

/// <summary>The messages that explain why a ring change was refused and what to do. A refusal changes nothing.</summary>
internal static class RingRefusalMessages
{
    public const string BehindUndecided =
        "An earlier change of the ring was not decided in time. Nothing was changed. Check kv status, and try again.";

    public static string Of(RingRefusal refusal) => refusal switch
    {
        RingRefusal.ChangeInProgress =>
            "Another change of the ring is in progress. Nothing was changed. Wait until it ends, or cancel it. "
            + "If it waits for a node that is lost permanently, run kv remove on that node.",
        RingRefusal.PlanOutdated =>
            "The ring has changed since this plan was made. Nothing was changed. Make a new plan.",
        RingRefusal.AlreadyMember => "That node is a member already. Nothing was changed.",
        RingRefusal.NotMember =>
            "That node is not a member of the ring. Nothing was changed. kv ring shows the ids of the members.",
        RingRefusal.WasRemoved =>
            "That node was permanently removed from this ring. Nothing was changed. "
            + "Start it with an empty data directory and a new id.",
        RingRefusal.OtherCluster =>
            "That node belongs to another cluster. Nothing was changed. "
            + "To use it here, start it with an empty data directory and a new id.",
        RingRefusal.Overlapping =>
            "A change of that node is staged already. Nothing was changed. Commit or clear what is staged.",
        RingRefusal.ImpossibleSize => "No node would be left, or there would be too many. Nothing was changed.",
        RingRefusal.NothingStaged =>
            "No change is staged and planned at this node. Nothing was changed. Stage a change, then make a plan.",
        RingRefusal.RiskNotAccepted =>
            "Acknowledged writes may be lost: too many copies of some partitions are gone. Nothing was changed. "
            + "Bring a lost node back, or accept the risk (--accept-risk).",
        RingRefusal.TooLateToCancel =>
            "Some partitions are served by their new nodes already, or without their lost ones. Nothing was changed. "
            + "Let the change finish, then reverse it with a new one. "
            + "If it waits for a node that is lost permanently, run kv remove on that node.",
        RingRefusal.TooOld =>
            "A new node runs an older release than the members, and does not support the cluster version. Nothing was changed. "
            + "Clear what is staged, and start that node with the release of the members.",
        RingRefusal.NoSurvivingPrimary =>
            "Too many nodes are lost to finish or reverse the current change. Nothing was changed. "
            + "Bring a lost node back, or stop the other nodes and run kv recover.",
        RingRefusal.UnknownSite =>
            "The cluster has sites, and a new node's rack is none of them. Nothing was changed. "
            + "Set its kv-store.node.rack to one that kv sites lists, or first add its site with kv sites.",
        RingRefusal.OneSite =>
            "Only one site would be left, and a write needs two. Nothing was changed. "
            + "Add or replace a node in another site in the same change, or first run kv sites --off.",
        RingRefusal.Other =>
            "It was refused for a reason that this release does not know. Nothing was changed. "
            + "Start this node with the members' release.",
        _ => throw new UnreachableException(),
    };

    /// <summary>Explains why a proposal was not decided in time. Suggests recovery only if no majority is reachable.</summary>
    public static string Undecided(Ring ring, int reachable) =>
        $"{reachable} of {ring.Voters().Count()} nodes can be reached, and too few voted in time: a change needs a majority. "
        + "It may still be made. Look at the ring before you try again. "
        + (reachable < ring.Majority
            ? "Start the missing nodes. If a majority is lost permanently, use kv recover."
            : "Check the nodes' logs, and look for a slow or full disk or a slow network.");

    public static string DeletionRefused(MissingQuorum absent) =>
        $"Unreachable nodes ({NamesIn(absent)}) may still acknowledge writes to bucket '{absent.Bucket}', which this change "
        + "would delete. Nothing was changed. Try again when they are up, or remove them.";

    public static string DeletionUnconfirmed(MissingQuorum absent) =>
        $"The keys of bucket '{absent.Bucket}' are deleted, but some nodes ({NamesIn(absent)}) have not confirmed it. "
        + "Writes that they acknowledge until then will be deleted too. Wait until kv status shows them up before you write.";

    private static string NamesIn(MissingQuorum quorum) => string.Join(", ", quorum.Members.Select(node => node.Short()));
}
