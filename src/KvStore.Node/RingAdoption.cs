using Akka.Actor;
using KvStore.Core;
using KvStore.Core.Links;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Health;
using KvStore.Node.Links;
using KvStore.Node.Membership;

namespace KvStore.Node;

/// <summary>
/// Brings a node in line with each new ring: its data directory, its links and the components that run. Owned by the
/// <see cref="NodeSupervisorActor"/>; not thread-safe.
/// <para>Invariant: no component that serves data starts before the data is bound to its cluster.</para>
/// </summary>
internal sealed class RingAdoption(
    NodeContext node, NodeComponents components, NodeRetirement retirement, IActorContext supervisor, ITimerScheduler timers)
{
    private static readonly TimeSpan LogFlushTimeout = TimeSpan.FromSeconds(10);

    private PeerIdentity? _identity;
    private bool _isStopping;

    /// <summary>
    /// Updates the links for each new ring. The first ring that contains this node starts the remaining components.
    /// </summary>
    public void OnRing(Ring ring)
    {
        Invariant.Check(ClusterVersion.IsServed(ring), "an old ring is converted or refused before it is adopted");
        if (components.Started is null)
        {
            if (_isStopping) return;
            var isRecorded = TryRecordCluster(ring);
            if (!isRecorded) return;
        }
        if (_identity is null) node.Network.Introduce(ring.Cluster, node.Self.Id, node.JoinsByItself);
        node.Disk.UseCurrentFormats();
        node.Moves.Measure();
        retirement.OnRing(ring);
        OpenLinks(ring);
        node.Disk.Data.History.Begin(_identity!.Process);
        if (components.Started is null && ring.Contains(node.Self.Id)) components.StartParts(ring, _identity!);
        if (!_isStopping) components.Limits?.OnRing(ring);
        components.Dispatcher.PubSub?.Tell(PeersChanged.Instance);
    }

    /// <summary>No component may start after the disk is closed.</summary>
    public void Stop()
    {
        _isStopping = true;
        timers.Cancel(nameof(TryRecordCluster));
        components.Limits?.Stop();
    }

    /// <summary>Binds the data to the cluster that has admitted this node. Without space, handles the ring again later.</summary>
    private bool TryRecordCluster(Ring ring)
    {
        // An older ring must not follow this one.
        timers.Cancel(nameof(TryRecordCluster));
        if (!ring.Contains(node.Self.Id)) return true;
        var isRecorded = node.Disk.SpaceWait.Try("record its cluster", () => node.Disk.Data.Join(ring.Cluster, []));
        if (isRecorded) return true;
        timers.StartSingleTimer(nameof(TryRecordCluster), new CurrentRing.RingChanged(ring), SpaceWait.ShortestPause);
        return false;
    }

    private void OpenLinks(Ring ring)
    {
        _identity ??= LinkIdentity.Of(ring.Cluster, node.Disk.Data.Identity, node.Start, node.StartedAt, node.Highest) with
        {
            SecretTag = SecretCheck.TagOf(node.Settings.Cluster.Secret, ring.Cluster),
        };
        // A removed node learns of its removal over its link, so the link is stopped after a delay.
        foreach (var link in node.Peers.Retain(ring))
            supervisor.System.Scheduler.ScheduleTellOnce(LogFlushTimeout, link, PoisonPill.Instance, ActorRefs.NoSender);
        foreach (var link in node.Peers.Relocate(ring)) link.Tell(PeerLinkActor.Relocated.Instance);
        foreach (var member in ring.Members.Where(member => member.Id != node.Self.Id && !node.Peers.Knows(member.Id)))
        {
            var peer = node.Peers.AddressOf(member);
            // The peer's next handshake replaces an unreadable record.
            node.Disk.TryReadRecord(DataKeys.PeerStart(member.Id), mayWait: true, out var record);
            if (record is not null && PeerStartRecord.TryRead(record, out var last)) peer.Remember(last);
            node.Disk.TryReadRecord(DataKeys.PeerPositions, mayWait: true, out var positions);
            peer.Position = PeerPositionsRecord.Find(positions, member.Id);
            peer.CanBeSpared = () => NodeSafety.CanSpare(node, member.Id);
            var props = PeerLinkActor.Props(
                _identity, peer, node.Settings.Links, components.Dispatcher, node.Counters, node.Network, node.Ring);
            node.Peers.OnLinkOpened(peer, supervisor.ActorOf(props, PeerLinkActor.NameOf(peer.Node)), node.Settings.Shards > 1);
        }
    }
}
