using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// /user/kv/replicas/shard-N: hosts the replicas of the partitions p with p % shards = N, and handles each message, which is
/// usually a batch, in one <see cref="ReplicaPass"/>. The replica of a partition of which this node is not a primary is created
/// by its first message. A child of <see cref="ReplicasActor"/>.
/// <para>Invariant: an entry that must wait delays no other entry of its batch.</para>
/// </summary>
internal sealed class ReplicaShardActor : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _parent = Context.Parent;
    private readonly ActorSystem _system = Context.System;
    private readonly ReplicaContext _context;
    private readonly int _number, _shards;
    private readonly PartitionId[] _primaries;
    private readonly ReplicaPass _pass;
    private readonly StatePrefetch _prefetch;
    private readonly PartitionHost<ReplicaServer> _host;
    private readonly int _partitionCount;
    private readonly IActorRef?[] _workers;

    /// <summary>It outlives a restart, so that the next instance can stop the replicas of this one.</summary>
    private readonly StrongBox<PartitionHost<ReplicaServer>?> _lastHost;
    private bool _isClosing;

    public ReplicaShardActor(
        ReplicaContext context, int number, PartitionId[] primaries, StrongBox<PartitionHost<ReplicaServer>?> lastHost)
    {
        _context = context;
        _number = number;
        _shards = context.Settings.Shards;
        _primaries = primaries;
        _lastHost = lastHost;
        _partitionCount = context.Ring.PartitionCount;
        _pass = new ReplicaPass(context.Self, new(context.Storage, context.Disk), NodeClock.Get(_system), _log, mayBlock: false);
        _prefetch = new StatePrefetch(context.Disk);
        _workers = new IActorRef?[_partitionCount];
        _host = new PartitionHost<ReplicaServer>(Self, _system.Scheduler)
        {
            Start = StartReplica,
            OnFailure = LogFailure,
            SendToWorker = SendToWorker,
        };
    }

    /// <param name="context">The node's replica context.</param>
    /// <param name="number">The shard's number.</param>
    /// <param name="primaries">The node's partitions. The shard opens its own ones when it starts.</param>
    public static Props Props(ReplicaContext context, int number, PartitionId[] primaries)
    {
        var lastHost = new StrongBox<PartitionHost<ReplicaServer>?>();
        return LocalProps.Of(() => new ReplicaShardActor(context, number, primaries, lastHost));
    }

    /// <summary>A worker handles the failures of its replica. After any other, the state of the loan is unknown.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Escalate);

    protected override void PreStart()
    {
        var failed = _lastHost.Value;
        _lastHost.Value = _host;
        failed?.Stop();
        foreach (var partition in _primaries.Where(IsOwn)) _host.Open(partition);
        foreach (var slot in failed?.Slots ?? []) _host.Open(slot.Partition);
        _pass.Flush();
    }

    /// <summary>Leaves the replicas to <see cref="PreStart"/>, which runs once the workers have stopped.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var worker in Context.GetChildren()) Context.Stop(worker);
    }

    protected override void PostStop() => _host.Stop();

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Replica);
        try
        {
            if (message is not MessageBatch batch) Route(message, Sender);
            else
                foreach (var entry in batch.Entries) Route(entry.Message, entry.Sender);
        }
        finally
        {
            _pass.Flush();
        }
        if (_isClosing) StopIfClosed();
    }

    private void Route(object message, IActorRef sender)
    {
        switch (message)
        {
            case Verdict verdict: Deliver(verdict.Partition, verdict, Requester.None); break;
            case BatchProtocol.ReadKeys reads: OnReads(reads, sender); break;
            case BatchProtocol.StoreKeys stores: OnStores(stores.Entries, sender); break;
            case BatchProtocol.CommitParts commits: OnPartsCommitted(commits.Entries); break;
            case CommitGroup.AllCommitted committed: OnCommitted(committed.Members); break;
            case CommitGroup.AllLogged logged: OnLogged(logged.Members); break;
            case CommitGroup.Insert insert: insert.Run(); break;
            case MintKeys mints: OnWrites(mints, mints.Entries, sender); break;
            case RunBatches runs: OnWrites(runs, runs.Entries, sender); break;
            case HostedMessage { Message: Delivery entry } hosted: Deliver(hosted.To.Partition, entry.Message, entry.From); break;
            case HostedMessage hosted: Deliver(hosted.To.Partition, hosted.Message, Requester.Of(sender)); break;
            case Handover<Loan<ReplicaServer>> returned: _host.OnReturned(returned); break;
            case CloseReplica or FollowRing or StorageProtocol.StorageRestarted or AntiEntropyActor.ReportIfIncomplete:
            case PeerLinkActor.MessagesLost:
                _isClosing |= message is CloseReplica;
                _host.DeliverToAll(message, Requester.Of(_parent));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnReads(BatchProtocol.ReadKeys reads, IActorRef replyTo)
    {
        var isKnown = reads.Epoch <= _context.Ring.Epoch;
        for (var i = 0; i < reads.Entries.Length; i++)
        {
            if (i % StatePrefetch.MaxKeys == 0)
                Prefetch(reads.Entries.AsSpan(i), isWrite: false, static read => (read.Partition, read.Key));
            var (partition, key, maxBytes, acceptsHeader) = reads.Entries[i];
            if (!IsOwn(partition)) continue;
            var from = new Requester(replyTo, i) { MaxBytes = maxBytes, AcceptsHeader = acceptsHeader };
            if (RefusesBySize(partition, key, from)) continue;
            var hasReplied = isKnown && TryReadBytes(partition, reads.Epoch, key, from);
            if (hasReplied) continue;
            Admit(partition, reads.Epoch, new ReplicaProtocol.ReadReplica(reads.Epoch, partition, key, reads.Budget), from);
        }
    }

    /// <summary>Prefetches the states and the replicas of the first entries.</summary>
    private void Prefetch<T>(ReadOnlySpan<T> entries, bool isWrite, Func<T, (PartitionId Partition, BucketKey Key)> keyOf)
    {
        entries = entries[..Math.Min(entries.Length, StatePrefetch.MaxKeys)];
        foreach (var entry in entries) PrefetchReplica(keyOf(entry).Partition, isWrite);

        // A lone key has no other whose misses could overlap.
        if (entries.Length == 1) return;
        foreach (var entry in entries)
        {
            var (partition, key) = keyOf(entry);
            if (IsOwn(partition)) _prefetch.Add(partition, key);
        }
        _prefetch.Start();
    }

    private void PrefetchReplica(PartitionId partition, bool isWrite)
    {
        if (_host.Find(partition) is { IsLent: false, IsStopped: false } slot) slot.Part.Prefetch(isWrite);
    }

    private bool TryReadBytes(PartitionId partition, RingEpoch epoch, BucketKey key, Requester from)
    {
        if (_host.Find(partition) is not { IsLent: false } slot) return false;
        var hasReplied = slot.Run(
            new KeyToRead(epoch, key, from),
            static (replica, in read) => replica.Requests.TryReplyWithBytes(read.Epoch, read.Key, read.From));
        return hasReplied ?? false;
    }

    private bool RefusesBySize(PartitionId partition, BucketKey key, in Requester from)
    {
        var bytes = _context.Disk.LargeValues.SizeOf(key);
        if (bytes == 0 && _pass.ReadsToMeasure > 0)
        {
            _pass.ReadsToMeasure--;
            bytes = _context.Disk.CachedSizeOf(partition, key);
        }
        if (from.Accepts(bytes)) return false;
        _pass.RefuseRead(from, bytes);
        return true;
    }

    private void OnStores(ReplicaProtocol.StoreReplica[] stores, IActorRef replyTo)
    {
        for (var i = 0; i < stores.Length; i++)
        {
            if (i % StatePrefetch.MaxKeys == 0)
                Prefetch(stores.AsSpan(i), isWrite: true, static store => (store.Partition, store.Key));
            var store = stores[i];
            if (IsOwn(store.Partition)) Admit(store.Partition, store.Epoch, store, new Requester(replyTo, i));
        }
    }

    private void OnPartsCommitted(BatchProtocol.PartCommit[] commits)
    {
        foreach (var commit in commits)
        {
            if (IsOwn(commit.Partition) && _host.Find(commit.Partition) is { } slot) _host.Deliver(slot, commit, Requester.None);
        }
    }

    private void OnWrites(BatchProtocol.IReplicaBatch batch, object[] entries, IActorRef replyTo)
    {
        for (var i = 0; i < entries.Length; i++) PrefetchReplica(batch.PartitionOf(i), isWrite: true);
        for (var i = 0; i < entries.Length; i++)
        {
            var partition = batch.PartitionOf(i);
            if (IsOwn(partition)) Deliver(partition, entries[i], new Requester(replyTo, i));
        }
    }

    private void OnLogged(CommitGroup.Member[] commits)
    {
        foreach (var commit in commits)
        {
            if (!commit.WantsLogged) continue;
            Deliver(commit.Partition, new StorageProtocol.Logged(commit.WriterId, commit.Tag), Requester.None);
        }
    }

    private void OnCommitted(CommitGroup.Member[] commits)
    {
        foreach (var commit in commits) PrefetchReplica(commit.Partition, isWrite: true);
        foreach (var commit in commits)
            Deliver(commit.Partition, new StorageProtocol.Committed(commit.WriterId, commit.Tag), Requester.None);
    }

    private bool IsOwn(PartitionId partition) => partition.Value % _shards == _number;

    /// <summary>Delivers an entry that may come from another node. The parent holds one whose ring has not arrived.</summary>
    private void Admit(PartitionId partition, RingEpoch epoch, object request, Requester from)
    {
        if (partition.Value < _partitionCount && epoch <= _context.Ring.Epoch) Deliver(partition, request, from);
        else from.Forward(request, _parent);
    }

    private void Deliver(PartitionId partition, object message, Requester from)
    {
        if (message is ReplicaProtocol.ReadReplica { MaxBytes: > 0 } read)
        {
            from = new Requester(from.ReplyTo, from.Index) { MaxBytes = read.MaxBytes };
            if (RefusesBySize(partition, read.Key, from)) return;
        }
        var slot = _isClosing ? _host.Find(partition) : _host.Open(partition);
        if (slot is not null) _host.Deliver(slot, message, from);
    }

    private ReplicaServer StartReplica(PartitionSlot<ReplicaServer> hosted, ReplicaServer? failed)
    {
        // A replica that fails on a worker restarts there, and must not use the shard's pass.
        var slot = new ReplicaShardView(hosted, failed?.Slot.Pass ?? _pass);
        var replica = new ReplicaServer(_context, new ReplicaComponents(_context, slot, _system, _parent, _log));
        replica.Open();
        return replica;
    }

    private void LogFailure(PartitionId partition, Exception failure) =>
        _log.Error(failure, "The replica {Partition} has failed, and restarts from its state on disk", partition);

    private void SendToWorker(PartitionId partition, Handover<Loan<ReplicaServer>> loan)
    {
        _pass.Flush(); // the partition's earlier writes must reach storage before the worker's
        _workers[partition.Value] ??= Context.ActorOf(ReplicaWorkerActor.Props(_context), partition.ToString());
        _workers[partition.Value].Tell(loan);
    }

    private void StopIfClosed()
    {
        var isClosed = _host.Slots.All(static slot => !slot.IsLent && slot.IsStopped);
        if (!isClosed) return;
        if (_host.Slots.All(static slot => slot.Part.Slot.IsSaved)) _parent.Tell(ShardClosed.Instance);
        Context.Stop(Self);
    }

    private readonly record struct KeyToRead(RingEpoch Epoch, BucketKey Key, Requester From);
}
