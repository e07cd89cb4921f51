using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Node.Counting;
using KvStore.Node.Disk;
using KvStore.Node.Listing;
using KvStore.Wire;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// This node's replica of one partition, as its host sees it. It routes each message to the component that handles it. Owned by a
/// <see cref="PartitionSlot{TPart}"/>; not thread-safe.
/// <para>Invariant: no component sees a reply of storage to a request from before the replica last opened.</para>
/// </summary>
internal sealed class ReplicaServer : IHostedPart
{
    private readonly ReplicaComponents _parts;
    private readonly ReplicaSession _session;
    private readonly ReplicaUpkeep _upkeep;

    public ReplicaServer(ReplicaContext context, ReplicaComponents parts)
    {
        var gate = new ReplicaGate(context, parts);
        _parts = parts;
        _session = parts.Session;
        _upkeep = new ReplicaUpkeep(context, parts, _session, gate);
        Requests = new ReplicaRequests(context, parts, _session, gate);
    }

    public ReplicaRequests Requests { get; }

    public ReplicaShardView Slot => _parts.Slot;

    private long WriterId => _parts.Disk.WriterId;

    public void Open() => _session.Open();

    public void Stop() => _session.Stop();

    /// <summary>Loads what a read or a write will use into the <see cref="ProcessorCache"/>.</summary>
    public void Prefetch(bool isWrite)
    {
        ProcessorCache.Load(Requests);
        ProcessorCache.Load(_parts.Lifecycle);
        ProcessorCache.Load(_parts.Disk);
        ProcessorCache.Load(_parts.Slot);
        if (_parts.Driver.IsStarted) _parts.Driver.Replica.Prefetch(isWrite);
        if (!isWrite) return;
        ProcessorCache.Load(_session);
        ProcessorCache.Load(_parts.Driver.Effects);
        ProcessorCache.Load(_parts.Calls);
        ProcessorCache.Load(_parts.Counts);
        ProcessorCache.Load(_parts.Indexes);
        ProcessorCache.Load(_parts.TreeSaver);
        ProcessorCache.Load(_parts.Vacancy);
        ProcessorCache.Load(_parts.Fetches);
        ProcessorCache.Load(_parts.Reporter);
        ProcessorCache.Load(_parts.Repair);
        ProcessorCache.Load(_parts.Reservations);
    }

    /// <summary>Whether handling a message may run a script or read pages. Any message can resume a waiting call.</summary>
    public bool MayBlock(object message)
    {
        var hasBlockingCalls = _parts.Driver.HasLargeObjects() || _parts.Calls.HasLongCalls || _parts.Fetches.IsRunning;
        if (hasBlockingCalls) return true;
        return message switch
        {
            StorageProtocol.Committed or ReplicaProtocol.StoreReplica or MintReplica or Verdict => false, // the most frequent
            RunBatch run => run.Peek().MayRunLong,
            ReplicaProtocol.AskCells or ServeCells => true,
            StorageProtocol.Loaded { Result.Set.Cells.IsLarge: true } => true,
            _ => false,
        };
    }

    public void Handle(object message, Requester from)
    {
        switch (message)
        {
            case StorageProtocol.Committed m when m.WriterId == WriterId: OnCommitted(m.Tag); break;
            case ReplicaProtocol.StoreReplica m: Requests.OnStore(m, from); break;
            case MintReplica m: Requests.OnMint(m, from); break;
            case Verdict m: Requests.OnVerdict(m); break;
            case RunBatch m: Requests.OnBatch(m, from); break;
            case BatchProtocol.PartCommit m: Requests.OnPartCommitted(m); break;
            case StorageProtocol.Logged m when m.WriterId == WriterId: OnLogged(m.Tag); break;
            case ReplicaProtocol.ReadReplica m: Requests.OnRead(m, from); break;
            case StorageProtocol.Loaded m when m.WriterId == WriterId: OnLoaded(m); break;
            default: OnRareMessage(message, from); break;
        }
    }

    private void OnRareMessage(object message, Requester from)
    {
        switch (message)
        {
            case ReplicaProtocol.ListReplica m: Requests.OnList(m, from); break;
            case StorageProtocol.Scanned m when m.WriterId == WriterId: OnScanned(m); break;
            case StorageProtocol.ReplicaOpened m when m.WriterId == WriterId: _session.OnOpened(m); break;
            case NamesRead m when m.WriterId == WriterId && !_parts.Lifecycle.IsClosing: _parts.Indexes.OnRead(m); break;
            case StorageProtocol.StorageRestarted: _session.Open(); break;
            case ReplicaRepair.Suspend when !_parts.Lifecycle.IsClosing: _session.Suspend(from.ReplyTo); break;
            case ReplicaRepair.Resume when _parts.Repair.IsHeld: _session.Open(); break;
            case CloseReplica: _session.OnClose(); break;
            case FollowRing when _parts.Lifecycle.IsOpen: _session.ApplyRing(); break;
            case FollowRing: _parts.Images.FollowRing(); break;
            case ReplicaProtocol.CountReplica m: Requests.OnCount(m, from); break;
            case ResumeListing { Request: ReplicaProtocol.ListReplica m }: Requests.OnList(m, from, hasWaited: true); break;
            case ResumeListing { Request: ReplicaProtocol.CountReplica m }: Requests.OnCount(m, from, hasWaited: true); break;
            case CountMessage m: _parts.Counts.Handle(m); break;
            case LeaderProtocol.RequestPreVote m: Requests.OnPreVote(m, from); break;
            case LeaderProtocol.PromiseTerm m: Requests.OnPromise(m, from); break;
            case ExpireOverdue: _session.OnExpireOverdue(); break;
            case StorageProtocol.NoSpace m when m.WriterId == WriterId: _parts.Host.OnNoSpace(m.Tag); break;
            case StorageProtocol.Listed m when m.WriterId == WriterId: _parts.Host.OnListed(m); break;
            case StorageProtocol.DueListed m when m.WriterId == WriterId: _parts.Host.OnDueListed(m); break;
            default: _upkeep.Handle(message, from); break;
        }
    }

    private void OnLogged(long tag)
    {
        if (!ReplicaDisk.IsStore(tag)) return;
        _parts.Driver.Replica.OnLogged(new StoreTicket(tag), _parts.Driver.Effects);
        _session.Perform();
    }

    private void OnCommitted(long tag)
    {
        if (ReplicaDisk.IsStore(tag)) _parts.Driver.OnStored(new StoreTicket(tag));
        else if (tag == _parts.Disk.ClosingTag) _parts.Slot.Stop(isSaved: true);
        else if (tag == _parts.Disk.DeletingTag) _session.OnBucketsDeleted();
        else
        {
            var isBackgroundWrite = _parts.Host.OnCommitted(tag);
            if (!isBackgroundWrite) _parts.Driver.OnMetaSynced(tag);
        }
        _session.Perform();
    }

    private void OnLoaded(StorageProtocol.Loaded m)
    {
        _parts.Driver.OnLoaded(m.Name, m.Result);
        _session.Perform();
    }

    private void OnScanned(StorageProtocol.Scanned piece)
    {
        var isCurrent = _parts.Driver.OnScanned(piece);
        if (isCurrent) _session.Perform();
    }
}
