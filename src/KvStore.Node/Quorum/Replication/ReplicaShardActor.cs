using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Disk;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Node.Replication.ReplicaMessages;

namespace KvStore.Node.Replication;

/// <summary>
/// /user/kv/replicas/shard-N: hosts the replicas of the partitions p with p % shards = N, and handles each message, which is
/// usually a batch, in one <see cref="ReplicaPass"/>. The replica of a partition of which this node is not a primary is created
/// by its first message. A child of <see cref="ReplicasActor"/>.
/// <para>Invariants: (1) a partition handles its messages one at a time, in the order of their arrival; (2) a message that may
/// run a script or wait for the disk is handled by a <see cref="ReplicaWorkerActor"/>, and the shard does not use that partition
/// until the worker returns it; (3) an entry that must wait delays no other entry of its batch.</para>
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

    /// <summary>Indexed by partition. It outlives a restart, so that the next instance can stop the replicas.</summary>
    private readonly ReplicaSlot?[] _slots;
    private readonly IActorRef?[] _workers;

    /// <summary>For each partition that a worker has, the messages that have arrived since. Otherwise null.</summary>
    private readonly Queue<(object Message, Requester From)>?[] _backlogs;
    private bool _isClosing;

    public ReplicaShardActor(ReplicaContext context, int number, PartitionId[] primaries, ReplicaSlot?[] slots)
    {
        (_context, _number, _shards, _primaries, _slots) = (context, number, context.Settings.Shards, primaries, slots);
        _pass = new ReplicaPass(context.Self, new(context.Storage, context.Disk), NodeClock.Get(_system), _log, mayBlock: false);
        _workers = new IActorRef?[slots.Length];
        _backlogs = new Queue<(object Message, Requester From)>?[slots.Length];
    }

    private IEnumerable<ReplicaSlot> Slots => _slots.OfType<ReplicaSlot>();

    /// <param name="context">The node's replica context.</param>
    /// <param name="number">The shard's number.</param>
    /// <param name="primaries">The node's partitions. The shard opens its own ones when it starts.</param>
    public static Props Props(ReplicaContext context, int number, PartitionId[] primaries)
    {
        var slots = new ReplicaSlot?[context.Ring.PartitionCount];
        return LocalProps.Of(() => new ReplicaShardActor(context, number, primaries, slots));
    }

    /// <summary>A worker handles the failures of its replica. After any other, the state of the loan is unknown.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Escalate);

    protected override void PreStart()
    {
        StopReplicas();
        foreach (var partition in _primaries.Where(IsOwn).Union(Slots.Select(slot => slot.Address.Partition)).ToList())
            Open(partition);
        _pass.Flush();
    }

    /// <summary>Leaves the replicas to <see cref="PreStart"/>, which runs once the workers have stopped.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var worker in Context.GetChildren()) Context.Stop(worker);
    }

    protected override void PostStop() => StopReplicas();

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

    private void Route(object message, IActorRef? via)
    {
        if (via is not PartitionAddress address)
        {
            OnShardMessage(message);
            return;
        }
        var sender = PartitionAddress.Unwrap(ref message);
        switch (message)
        {
            case BatchProtocol.ReadKeys reads: OnReads(reads, sender); break;
            case BatchProtocol.StoreKeys stores: OnStores(stores.Entries, sender); break;
            case CommitGroup.AllCommitted committed: OnCommitted(committed.Members); break;
            case CommitGroup.AllLogged logged: OnLogged(logged.Members); break;
            case CommitGroup.Insert insert: insert.Run(); break;
            case MintKeys mints: OnWrites(mints, mints.Entries, sender); break;
            case RunBatches runs: OnWrites(runs, runs.Entries, sender); break;
            default: Deliver(address.Partition, message, Requester.Of(sender)); break;
        }
    }

    private void OnShardMessage(object message)
    {
        switch (message)
        {
            case ReplicaWorkerActor.Loan loan:
                OnReturned(loan.Slot);
                break;
            case CloseReplica or FollowRing or StorageProtocol.StorageRestarted or AntiEntropyActor.ReportIfIncomplete:
                _isClosing |= message is CloseReplica;
                foreach (var slot in Slots) Deliver(slot.Address.Partition, message, Requester.Of(_parent));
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
            var (partition, key, maxBytes) = reads.Entries[i];
            if (!IsOwn(partition)) continue;
            var from = new Requester(replyTo, i) { MaxBytes = maxBytes };
            if (RefusesBySize(partition, key, from)) continue;
            if (isKnown && partition.Value < _slots.Length && _backlogs[partition.Value] is null
                && _slots[partition.Value] is { } slot && slot.TryRead(reads.Epoch, key, from))
                continue;
            Admit(partition, reads.Epoch, new ReplicaProtocol.ReadReplica(reads.Epoch, partition, key, reads.Budget), from);
        }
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
            var store = stores[i];
            if (IsOwn(store.Partition)) Admit(store.Partition, store.Epoch, store, new Requester(replyTo, i));
        }
    }

    private void OnWrites(BatchProtocol.IReplicaBatch batch, object[] entries, IActorRef replyTo)
    {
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
            if (commit.WantsLogged) Deliver(commit.Writer, new StorageProtocol.Logged(commit.WriterId, commit.Tag));
        }
    }

    private void OnCommitted(CommitGroup.Member[] commits)
    {
        foreach (var commit in commits) Deliver(commit.Writer, new StorageProtocol.Committed(commit.WriterId, commit.Tag));
    }

    private void Deliver(IActorRef writer, object reply) =>
        Deliver(((PartitionAddress)writer).Partition, reply, new Requester(ActorRefs.Nobody, Index: -1));

    private bool IsOwn(PartitionId partition) => partition.Value % _shards == _number;

    /// <summary>Delivers an entry that may come from another node. The parent holds one whose ring has not arrived.</summary>
    private void Admit(PartitionId partition, RingEpoch epoch, object request, Requester from)
    {
        if (partition.Value < _slots.Length && epoch <= _context.Ring.Epoch) Deliver(partition, request, from);
        else _parent.Tell(request, from.ToSender(_context.Self));
    }

    private void Deliver(PartitionId partition, object message, Requester from)
    {
        if (message is ReplicaProtocol.ReadReplica { MaxBytes: > 0 } read)
        {
            from = new Requester(from.ReplyTo, from.Index) { MaxBytes = read.MaxBytes };
            if (RefusesBySize(partition, read.Key, from)) return;
        }
        if ((_slots[partition.Value] ?? (_isClosing ? null : Open(partition))) is not { } slot) return;
        if (_backlogs[partition.Value] is { } backlog) backlog.Enqueue((message, from));
        else if (slot.MayBlock(message)) Lend(slot, new([(message, from)]));
        else slot.Handle(message, from);
    }

    private ReplicaSlot Open(PartitionId partition) => _slots[partition.Value] = new ReplicaSlot(
        new PartitionAddress(Self, partition), _pass, slot => new ReplicaServer(_context, slot, _system, _parent, _log), _log);

    private void Lend(ReplicaSlot slot, Queue<(object Message, Requester From)> messages)
    {
        var partition = slot.Address.Partition;
        _pass.Flush(); // the partition's earlier writes must reach storage before the worker's
        _backlogs[partition.Value] = new();
        var worker = _workers[partition.Value] ??= Context.ActorOf(ReplicaWorkerActor.Props(_context), partition.ToString());
        worker.Tell(new ReplicaWorkerActor.Loan(slot, messages));
    }

    private void OnReturned(ReplicaSlot slot)
    {
        var index = slot.Address.Partition.Value;
        if (_slots[index] != slot) return; // lent before a restart
        var backlog = _backlogs[index]!;
        (_backlogs[index], slot.Pass) = (null, _pass);
        while (backlog.TryPeek(out var next) && !slot.MayBlock(next.Message))
        {
            backlog.Dequeue();
            slot.Handle(next.Message, next.From);
        }
        if (backlog.Count > 0) Lend(slot, backlog);
    }

    private void StopIfClosed()
    {
        if (Array.Exists(_backlogs, static backlog => backlog is not null) || !Slots.All(static slot => slot.IsStopped)) return;
        if (Slots.All(static slot => slot.IsSaved)) _parent.Tell(ShardClosed.Instance);
        Context.Stop(Self);
    }

    private void StopReplicas()
    {
        foreach (var slot in Slots) slot.Stop(isSaved: false);
    }
}
