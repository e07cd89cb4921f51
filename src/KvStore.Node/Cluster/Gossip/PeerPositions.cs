using Akka.Actor;
using KvStore.Core.Gossip;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Gossip;

/// <summary>
/// Takes the peers' positions from their heartbeats, hands them to the links, and saves them for this node's next start. Owned by
/// the gossip actor, and used only on its thread.
/// </summary>
internal sealed class PeerPositions(ClusterContext node, IActorRef storage)
{
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(5);

    private TimeSpan _nextSave;
    private bool _hasChanged;

    public void OnHeartbeats(IEnumerable<Heartbeat> heartbeats, TimeSpan now)
    {
        foreach (var beat in heartbeats)
        {
            if (beat.Position is not { } position || node.Peers.Find(beat.Node) is not { } peer) continue;
            if (!position.Supersedes(peer.Position, peer.Process)) continue;
            // The link has stored the new start number. Without the position, it would reject an older copy permanently.
            if (position.Start != peer.Position?.Start) _nextSave = now;
            peer.Position = position;
            _hasChanged = true;
        }
        if (_hasChanged && now >= _nextSave) Save(now);
    }

    private void Save(TimeSpan now)
    {
        var positions = new List<(NodeId, DataPosition)>();
        foreach (var member in node.Ring.Value!.Members)
        {
            if (node.Peers.Find(member.Id)?.Position is { } position) positions.Add((member.Id, position));
        }
        storage.Tell(new SaveJob(PeerPositionsRecord.Write(positions)));
        _hasChanged = false;
        _nextSave = now + SaveInterval;
    }

    /// <summary>
    /// Writes the record without a sync, which would advance this node's own position, so that idle nodes would make each other
    /// write forever. A write that is lost or refused only leaves older positions.
    /// </summary>
    private sealed class SaveJob(byte[] record) : DiskJob(ActorRefs.Nobody, default)
    {
        protected override (object Result, long BackgroundBytes) Run(LsmStore store)
        {
            try
            {
                store.Put(DataKeys.PeerPositions, record, new WriteOptions { Durability = Durability.None, NeverWait = true });
            }
            catch (StorageException)
            {
                // The storage actor reports a failed disk at its next write.
            }
            return (new Ended(), 0);
        }
    }

    private sealed class Ended : ILocalMessage;
}
