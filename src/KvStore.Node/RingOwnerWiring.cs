using Akka.Actor;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Persistence;
using KvStore.Node.RingOwner;

namespace KvStore.Node;

/// <summary>Connects the ring owner to the other components of its node.</summary>
internal static class RingOwnerWiring
{
    public static RingOwnerContext ContextOf(NodeContext node, LinkDispatcher dispatcher, IActorRef storage) => new(
        node.Self, node.Start.Number, new NodeRoutes(node.Network, node.Peers, dispatcher), node.Ring, node.Reachability)
    {
        Cluster = node.Disk.Data.Identity.Cluster,
        Identity = node.ClusterIdentity,
        First = node.First,
        IsFounder = node.IsFounder,
        Seeds = node.Seeds,
        WantsAutomaticMembership = node.Settings.Cluster.IsMembershipAutomatic,
        WantedSites = node.Settings.Cluster.Sites,
        RemoveAfter = node.Settings.Cluster.RemoveAfter,
        Replaces = node.Settings.Cluster.Replaces,
        Waits = node.Waits,
        RequiredRewinds = node.Disk.Data.History.RequiredRewinds,
        MeasureDisk = replyTo => storage.Tell(new DiskUseJob(replyTo, node.FileSystem, node.Settings.Storage.Directory)),
        Highest = node.Highest,
        Coordinator = () => dispatcher.Coordinator,
        HandshakeVersionOf = node.Peers.ClusterVersionOf,
        Descriptions = node.Descriptions,
        MoveStepInterval = () => node.Disk.Pace.MoveStepInterval,
        LongestRoundTrip = () => node.Peers.Distances.LongestRoundTrip,
        StoredBytes = () => node.Disk.StoredBytes,
        Moves = new() { Affordable = node.Settings.Memory.MaxExchanges },
        Plugins = (EngineJournal.PluginId, EngineSnapshotStore.PluginId),
    };
}
