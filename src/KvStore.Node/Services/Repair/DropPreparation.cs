using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Addresses;
using KvStore.Node.Disk;
using KvStore.Node.PartitionLogs;
using KvStore.Node.Replication;
using KvStore.Node.RingOwner;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Repair;

/// <summary>
/// Makes it safe to drop some ranges of engine keys. First the logs stop trusting their records, the ring owner rewrites its own,
/// and peers report the terms that a replica has forgotten. Only then are the replicas suspended, so that they are closed
/// briefly. Owned by the <see cref="HealerActor"/>; not thread-safe.
/// <para>Invariant: once <see cref="Save"/> has returned, a crash at any point of the drop is harmless.</para>
/// </summary>
internal sealed class DropPreparation
{
    private readonly RepairContext _context;
    private readonly IActorRef _healer;
    private readonly List<LostRange> _ranges;
    private readonly bool _acceptsRisk;
    private readonly List<PartitionId> _replicas, _logs;
    private readonly SortedDictionary<long, (IActorRef To, object Request)> _awaited = [];
    private readonly Dictionary<PartitionId, Term> _promised = [];
    private readonly Dictionary<PartitionId, ReplicaRepair.Suspended> _suspended = [];

    public DropPreparation(RepairContext context, IActorRef healer, List<LostRange> ranges, bool acceptsRisk)
    {
        _context = context;
        _healer = healer;
        _ranges = ranges;
        _acceptsRisk = acceptsRisk;
        var partitions = context.Ring.Partitions.ToList();
        _replicas = partitions.FindAll(one => ranges.Exists(lost => lost.ReachesReplica(one))
            && context.MayHave(DataKeys.Meta(one)));
        _logs = partitions.FindAll(one => ranges.Exists(lost => lost.ReachesLog(one)) && context.MayHave(new LogKeys(one).State));
        Partitions = [.. _replicas, .. _logs];
        foreach (var partition in _logs) Await(context.Logs, new LogDamaged(partition) { AcceptsRisk = acceptsRisk });
        if (ReachesJournal) Await(context.RingOwner, RingOwnerActor.RewriteRecords.Instance);
        foreach (var partition in _replicas.Where(one => !acceptsRisk && Damage.LossOf(one) == ReplicaLoss.Metadata))
        {
            foreach (var peer in context.PeersOf(partition))
                Await(context.Node.Peers.Link(peer), new LeaderProtocol.RequestPreVote(partition, Round: 0));
        }
    }

    public HashSet<PartitionId> Partitions { get; }

    public bool HasAllReplies => _awaited.Count == 0;

    public bool HasSuspended { get; private set; }

    private DiskDamage Damage => _context.Disk.Damage;

    private bool ReachesJournal => _ranges.Exists(static lost => lost.ReachesJournal);

    /// <summary>Returns why nothing may be dropped now, or null.</summary>
    public (string Text, bool NeedsOperator)? Obstacle()
    {
        if (_context.Disk.IsFull) return ("The disk is full. Free space on it", false);
        if (_acceptsRisk) return null;
        if (Partitions.Any(partition => !_context.PeersOf(partition).Any()))
            return ("No other node has a copy. Restore a backup, or drop the damaged data with kv repair --accept-risk", true);
        var absent = Partitions.SelectMany(_context.PeersOf).Distinct().Where(peer => !_context.Node.IsReachable(peer)).ToList();
        return absent.Count == 0 ? null : ($"Node {absent[0]} is unreachable. Start it, or replace it with kv replace", false);
    }

    /// <summary>Sends the requests that have no reply yet. All may be repeated.</summary>
    public void Send()
    {
        foreach (var (tag, (to, request)) in _awaited) to.Tell(request, new TaggedRef(_healer, tag));
    }

    /// <summary>Returns true if this was the last reply that was awaited.</summary>
    public bool OnReply(Tagged reply)
    {
        if (!_awaited.TryGetValue(reply.Tag, out var asked)) return false;
        switch (reply.Answer)
        {
            case LeaderProtocol.PreVoteCast cast:
                _promised[cast.Partition] = Term.Max(_promised.GetValueOrDefault(cast.Partition), cast.Vote.Promised);
                break;
            case ReplicaRepair.Suspended suspended:
                _suspended[((ReplicaRepair.Suspend)asked.Request).Partition] = suspended;
                break;
            case not (LogDamageContained or RingOwnerActor.RecordsRewritten):
                return false;
        }
        return _awaited.Remove(reply.Tag) && HasAllReplies;
    }

    public void SuspendReplicas()
    {
        HasSuspended = true;
        foreach (var partition in _replicas)
        {
            Damage.SetSuspended(partition, true);
            Await(_context.Replicas, new ReplicaRepair.Suspend(partition));
        }
    }

    /// <summary>
    /// Durably records the loss, and rewrites the metadata in the ranges. Returns false, and writes nothing, if a replica has
    /// lost its metadata since the peers were asked.
    /// </summary>
    public bool Save()
    {
        var batch = new WriteBatch();
        foreach (var partition in _replicas)
        {
            var (meta, lost) = _suspended[partition];
            Term? promised = _promised.TryGetValue(partition, out var term) ? term : null;
            if (meta is null && promised is null && !_acceptsRisk) return false;
            if (meta is null)
            {
                meta = DataLoss.Substitute(_context.Ring, promised);
                lost = LostRange.All;
            }
            foreach (var range in _ranges.Where(range => range.ReachesReplica(partition))) lost = range.Join(lost);
            meta = meta.AfterLoss(isOnlyPrimary: !_context.PeersOf(partition).Any());
            batch.Put(DataKeys.Meta(partition), ReplicaMetaCodec.Write(meta)).Put(DataKeys.Lost(partition), lost!.ToBytes());
            LossCleanup.DeleteDerived(batch, partition);
        }
        if (_ranges.Exists(static lost => lost.ReachesNodeRecords)) RewriteNodeRecords(batch);
        _context.Disk.Store.Write(batch, new WriteOptions { Durability = Durability.Group }).ThrowIfRefused();

        // After a restart, nothing else would show that a list has lost its last records.
        if (_ranges.Exists(static lost => lost.ReachesChangeLists))
            _context.Storage.Tell(new StorageProtocol.LoseChangeLists(), ActorRefs.NoSender);
        return true;
    }

    /// <summary>Resumes the replicas, whether or not anything was dropped.</summary>
    public void End()
    {
        foreach (var partition in _replicas.Where(Damage.IsSuspended))
        {
            // Reports must not find the partition intact before its replica has reopened.
            if (Damage.LossOf(partition) == ReplicaLoss.None && _suspended.ContainsKey(partition))
                Damage.SetLoss(partition, ReplicaLoss.Records);
            Damage.SetSuspended(partition, false);
            _context.Replicas.Tell(new ReplicaRepair.Resume(partition), ActorRefs.NoSender);
        }
    }

    private void RewriteNodeRecords(WriteBatch batch)
    {
        _context.Disk.Data.RewriteIdentity(batch);
        foreach (var member in _context.Ring.Members)
        {
            if (_context.Node.Peers.Find(member.Id)?.StartRecord is { } record) batch.Put(DataKeys.PeerStart(member.Id), record);
        }
    }

    private void Await(IActorRef to, object request) => _awaited.Add(_context.Disk.NextLife(), (to, request));
}
