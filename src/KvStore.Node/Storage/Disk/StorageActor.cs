using Akka.Actor;
using Akka.Event;
using KvStore.Core.Changes;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Changes;
using KvStore.Node.Counting;
using KvStore.Node.Listing;
using KvStore.Storage;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// /user/kv/storage: performs this node's writes. It gathers the writes in its mailbox into one batch, submits the batch to the
/// engine, and gathers the next one during the sync, so it never blocks. Reads that need the disk go to its readers and
/// scanners, which have their own dispatchers. A shard sends the requests of a pass together: see
/// <see cref="StorageOutbox"/>.
/// <para>A child of the node supervisor. A failed sync stops the node. After any other failure the actor restarts, and the
/// outcome of the writes in flight is unknown: see <see cref="StorageProtocol.StorageRestarted"/>.</para>
/// <para>Invariants: (1) a writer's records reach the log in the order of its messages; (2) a commit addressed to an earlier
/// instance (generation) of this actor is ignored; (3) an action passed to <see cref="WhenSettled"/> runs when all of its
/// writer's earlier writes have completed and are visible, and none of its later ones are; (4) a commit that arrives while the
/// disk is full uses the reserve only if it asks to, or only deletes.</para>
/// </summary>
internal sealed class StorageActor : UntypedActor, IWithTimers
{
    private const int MaxSpareTickets = 8;

    /// <summary>Inserting this many records of a batch here costs less than asking their shards to.</summary>
    private const int MaxInsertedHere = 3;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan DiskFullPause = TimeSpan.FromMilliseconds(250);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly EventLoop? _loop = EventLoop.Of(Context.System);
    private readonly NodeDisk _disk;
    private readonly IActorRef _self = Context.Self;
    private readonly DiskReaders _readers;
    private readonly long _generation;
    private readonly Progress _progress;
    private readonly WriteBatch _gathered = new();
    private readonly GatheredChanges _changes;
    private readonly MessageBatcher _loggedReplies = new();
    private readonly Queue<BatchTickets> _submittedTickets = new();
    private readonly Queue<Settling> _settling = new();
    private readonly Dictionary<IActorRef, Queue<object>> _held = [];

    /// <summary>The writers whose table is being written, or whose job holds writes. Their later writes stay held.</summary>
    private readonly HashSet<IActorRef> _occupied = [];
    private readonly IActorRef?[] _tableWriters = new IActorRef?[2];
    private BatchTickets _tickets = new();
    private long _submitted;
    private bool _synced;
    private bool _isTimed;
    private bool _submitQueued;
    private bool _isClosed;

    public StorageActor(NodeDisk disk)
    {
        _disk = disk;
        _progress = new Progress(new OperationTimer(Context.System.Scheduler), disk.ChangeLists);
        _changes = new GatheredChanges(disk.ChangeLists);
        _generation = disk.NextLife();
        _readers = new DiskReaders(disk, Context);
        disk.OnStorageStarted(_progress.Timer, _readers);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeDisk disk) => LocalProps.Of(() => new StorageActor(disk));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfParts;

    /// <summary>
    /// Submits a synced write as a barrier. Once it completes, so have all writes submitted before the failure.
    /// </summary>
    protected override void PostRestart(Exception reason)
    {
        _log.Error(reason, "Storage has restarted. The outcome of the writes that were in flight is unknown");
        _disk.IsBehind = _disk.IsFull = false;
        _gathered.Put(DataKeys.Generation, BitConverter.GetBytes(_generation));
        _synced = true;
        Submit();
        WhenSettled(_self, () => Context.System.EventStream.Publish(new StorageProtocol.StorageRestarted(_generation)));
    }

    protected override void OnReceive(object message)
    {
        StageMeter.CountMessage(Stage.Storage);
        if (message is not MessageBatch batch) Handle(message, Sender);
        else
            foreach (var entry in batch.Entries) Handle(entry.Message, entry.Sender);
    }

    private void Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case CommitGroup group: OnCommit(group); break;
            case StorageProtocol.Commit commit: OnCommit(commit); break;
            case SubmitGathered: Submit(); break;
            case StorageProtocol.Load load: _readers.Start([load]); break;
            case StorageProtocol.WriteRecord record when !_isClosed: Gather([record.Write]); break;
            case StorageProtocol.LoseChangeLists when !_isClosed: LoseChangeLists(); break;
            case TableWriterActor.Written written: EndTable(written.Rest); break;
            case Retry: OnRetry(); break;
            case BatchEnded ended: OnBatchEnded(ended); break;
            case StorageProtocol.ListStates list: ScannerOf(list.Partition.Value).Tell(list); break;
            case StorageProtocol.ListDue list: ScannerOf(list.Partition.Value).Tell(list); break;
            case StorageProtocol.ListNames list: _readers.QueryScannerOf(list.Request.Partition.Value).Tell(list); break;
            case ReadNames { From: not null } read: ScannerOf(read.Partition.Value).Tell(read); break;
            case DiskJob { MayOvertakeWrites: true } job: Start(job); break;
            case JobEnded ended: EndHoldingJob(ended); break;
            case StorageProtocol.CloseDisk: OnClose(sender); break;
            default: OnOrderedRead(message); break;
        }
    }

    /// <summary>Handles the requests that must see their sender's earlier writes.</summary>
    private void OnOrderedRead(object message)
    {
        switch (message)
        {
            case StorageProtocol.OpenReplica open:
                WhenSettled(open.ReplyTo, () => ReaderOf(open.Partition.Value).Tell(new ReaderActor.Open(open, _generation)));
                break;
            case StorageProtocol.Scan scan:
                WhenSettled(scan.ReplyTo, () =>
                    ScannerOf(scan.Partition.Value).Tell(new ScannerActor.ScanSnapshot(scan, _disk.Store.Snapshot())));
                break;
            case Recounts.Request recount:
                WhenSettled(recount.ReplyTo, () => _readers.QueryScannerOf(recount.Partition.Value)
                    .Tell(new Recounts.AtSnapshot(recount, _disk.Store.Snapshot())));
                break;
            case ReadNames read:
                WhenSettled(read.ReplyTo, () => ScannerOf(read.Partition.Value).Tell(read));
                break;
            case DiskJob { HoldsWrites: true } job:
                WhenSettled(job.ReplyTo, () => BeginHoldingJob(job));
                break;
            case DiskJob job:
                WhenSettled(job.ReplyTo, () =>
                {
                    job.Snapshot = _disk.Store.Snapshot();
                    Start(job);
                });
                break;
            case TableWriterActor.TableCommit table:
                if (table.Commit.Ticket.Generation == _generation && !_isClosed)
                    WhenSettled(table.Commit.Ticket.ReplyTo, () => BeginTable(table));
                break;
            case StorageProtocol.Settle settle:
                WhenSettled(settle.ReplyTo, () => settle.ReplyTo.Tell(new StorageProtocol.Settled(settle.WriterId, _generation)));
                break;
            case StorageProtocol.AfterWrites after:
                WhenSettled(after.Writer, after.Action);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private IActorRef ReaderOf(int partition) => _readers.ReaderOf(partition);

    private IActorRef ScannerOf(int partition) => _readers.ScannerOf(partition);

    private void Start(DiskJob job) => _readers.Start(job.Partition, job);

    private void BeginHoldingJob(DiskJob job)
    {
        if (_isClosed) return;
        _occupied.Add(job.ReplyTo);
        job.OnEnded = () => _self.Tell(new JobEnded(job.ReplyTo, _generation), ActorRefs.NoSender);
        Start(job);
    }

    private void EndHoldingJob(JobEnded ended)
    {
        if (ended.Generation != _generation) return;
        _occupied.Remove(ended.Writer);
        Release(ended.Writer);
        RunSettled();
    }

    private void OnCommit(StorageProtocol.Commit commit)
    {
        if (commit.Ticket.Generation != _generation || _isClosed) return;
        if (_disk.IsFull && !commit.FitsFullDisk)
            commit.Ticket.ReplyTo.Tell(new StorageProtocol.NoSpace(commit.Ticket.WriterId, commit.Ticket.Tag));
        else if (_held.Count > 0 && _held.TryGetValue(commit.Ticket.ReplyTo, out var held)) held.Enqueue(commit);
        else Gather(commit);
    }

    private void OnCommit(CommitGroup group)
    {
        if (group.Ticket.Generation != _generation || _isClosed) return;
        if (_held.Count > 0 && Array.Exists(group.Members, member => _held.ContainsKey(member.Writer)))
        {
            foreach (var commit in group.Split()) OnCommit(commit);
            return;
        }
        _tickets.Add(group.Ticket, group);
        _synced |= group.Synced;
        if (group.HasChanges)
        {
            foreach (var member in group.Members) _changes.Add(member.Changes);
        }
        group.MoveTo(_gathered, shardInserts: _disk.HasShards && _gathered.Count + group.Count > MaxInsertedHere);
        SubmitSoon();
    }

    private void BeginTable(TableWriterActor.TableCommit table)
    {
        var number = table.Partition.Value % _tableWriters.Length;
        _occupied.Add(table.Commit.Ticket.ReplyTo);
        (_tableWriters[number] ??= Context.ActorOf(TableWriterActor.Props(_disk), $"table-writer-{number + 1}")).Tell(table);
    }

    private void EndTable(StorageProtocol.Commit rest)
    {
        if (rest.Ticket.Generation != _generation || _isClosed) return;
        _occupied.Remove(rest.Ticket.ReplyTo);
        Gather(rest);
        Release(rest.Ticket.ReplyTo);
        RunSettled();
    }

    private void Gather(StorageProtocol.Commit commit)
    {
        _tickets.Add(commit.Ticket);
        _synced |= commit.Synced;
        _changes.Add(commit.Changes);
        Gather(commit.Writes);
    }

    private void Gather(IReadOnlyList<StorageProtocol.DataWrite> writes)
    {
        for (var i = 0; i < writes.Count; i++) writes[i].AddTo(_gathered);
        SubmitSoon();
    }

    private void LoseChangeLists()
    {
        _changes.Add([.. _disk.ChangeLists.Buckets.Select(ListedChange.GapIn)]);
        SubmitSoon();
    }

    private void SubmitSoon()
    {
        if (_gathered.Bytes >= _disk.Settings.GatherBytes) Submit();
        else if (!_submitQueued)
        {
            // The writes that arrive before this message become the batch.
            _submitQueued = true;
            if (_loop is null) _self.Tell(SubmitGathered.Instance);
            else DeferredTell.Tell(_loop, _self, SubmitGathered.Instance);
        }
    }

    private void Submit(bool isRetry = false)
    {
        _submitQueued &= isRetry;
        if (!_changes.IsEmpty) _changes.MoveTo(_gathered, _tickets.ListEnds, _disk.WallMilliseconds);
        if (_gathered.Count == 0 || (_disk.IsBehind && !_disk.IsFull && !isRetry)) return;
        var tickets = _tickets;
        var self = _self;
        var progress = _progress;
        // A batch that the engine does not accept yet is timed from its first attempt.
        if (!_isTimed) progress.Timer.Begin();
        _isTimed = true;
        var options =
            new WriteOptions { Durability = _synced ? Durability.Group : null, NeverWait = true, UsesReserve = _disk.IsFull };
        var result = _disk.Store.Submit(
            _gathered, completion => End(self, progress, tickets, completion), out var isComplete, options);
        if (!result.IsDone)
        {
            Pause(result);
            return;
        }
        StageMeter.CountSystemCall();
        StorageMetrics.CountBatch(_gathered.Count, _gathered.Bytes);
        _disk.IsBehind = _disk.IsFull;
        _submitted++;
        tickets.ReplyLogged(_loggedReplies, awaitsSync: _synced || _disk.AcknowledgesDurable);
        _gathered.Clear();
        _submittedTickets.Enqueue(tickets);
        _tickets = NextTickets();
        _synced = false;
        _isTimed = false;
        if (isComplete) End(self, progress, tickets, new WriteCompletion(result.Sequence, null));
    }

    /// <summary>Returns an empty list, if possible that of a batch that has ended. Batches end in order.</summary>
    private BatchTickets NextTickets()
    {
        var spare = _submittedTickets.Count - (_submitted - Interlocked.Read(ref _progress.Ended));
        if (spare == 0) return new BatchTickets();
        for (; spare > MaxSpareTickets; spare--) _submittedTickets.Dequeue();
        var tickets = _submittedTickets.Dequeue();
        tickets.Clear();
        return tickets;
    }

    /// <summary>
    /// Completes a batch, on an engine thread or inline if the batch has nothing to wait for. Writers are notified directly, and
    /// this actor is woken only if it has work to do.
    /// </summary>
    private static void End(IActorRef self, Progress progress, BatchTickets tickets, WriteCompletion completion)
    {
        if (completion.IsDone)
        {
            tickets.ReplyCommitted(progress.Replies);
            foreach (var (bucket, end) in tickets.ListEnds) progress.Lists.Publish(bucket, end);
        }
        progress.Timer.End();
        Interlocked.Increment(ref progress.Ended);
        if (!completion.IsDone || Volatile.Read(ref progress.IsAwaited)) self.Tell(new BatchEnded(completion.Failure));
    }

    private void OnBatchEnded(BatchEnded ended)
    {
        if (ended.Failure is { } failure) throw new StoreFailedException("a write could not be made durable", failure);
        RunSettled();
    }

    /// <summary>
    /// Rejects new writes until the engine, which is stalled or out of disk space, accepts the pending ones. On a full disk, the
    /// writes that were already admitted use the reserved space, as do those that ask for it.
    /// </summary>
    private void Pause(WriteResult result)
    {
        var becameFull = result.Status == WriteStatus.DiskFull && !_disk.IsFull;
        if (becameFull) _log.Warning("The disk is full. Writes are refused until there is space. Reads and deletes continue");
        else if (result.Status == WriteStatus.DiskFull) _disk.SpaceWait.Warn("store deletes and its own records");
        _disk.IsBehind = true;
        _disk.IsFull |= becameFull;
        Timers.StartSingleTimer(
            Retry.Instance, Retry.Instance,
            _disk.IsFull ? DiskFullPause : result.RetryAfter > ShortestPause ? result.RetryAfter : ShortestPause);
        if (becameFull) Submit(isRetry: true);
    }

    private void OnRetry()
    {
        if (_disk.IsFull && !_disk.Store.Statistics().DiskIsFull) _disk.IsBehind = _disk.IsFull = false;
        Submit(isRetry: true);
        if (_disk.IsFull) Timers.StartSingleTimer(Retry.Instance, Retry.Instance, DiskFullPause);
    }

    /// <summary>
    /// Runs an action once all earlier writes of a writer have completed and are visible. Its later writes are held until then.
    /// Other writers are not affected.
    /// </summary>
    private void WhenSettled(IActorRef writer, Action action)
    {
        if (_held.TryGetValue(writer, out var held)) held.Enqueue(action);
        else Settle(writer, action);
    }

    private void Settle(IActorRef writer, Action action)
    {
        _held.TryAdd(writer, new Queue<object>());
        _settling.Enqueue(new Settling(writer, _gathered.Count > 0 ? _submitted + 1 : _submitted, action));
        RunSettled();
    }

    private void RunSettled()
    {
        // The flag is set before the count is read, so a batch that ends in between is either seen here or sends a message.
        Interlocked.Exchange(ref _progress.IsAwaited, true);
        while (_settling.TryPeek(out var settled) && Interlocked.Read(ref _progress.Ended) >= settled.Batch)
        {
            _settling.Dequeue();
            settled.Action();
            if (!_occupied.Contains(settled.Writer)) Release(settled.Writer);
        }
        Volatile.Write(ref _progress.IsAwaited, _settling.Count > 0);
    }

    /// <summary>Adds a writer's held writes to the batch, up to its next <see cref="WhenSettled"/> action.</summary>
    private void Release(IActorRef writer)
    {
        var held = _held[writer];
        while (held.TryDequeue(out var next))
        {
            if (next is StorageProtocol.Commit commit)
            {
                Gather(commit);
                continue;
            }
            _settling.Enqueue(new Settling(writer, _gathered.Count > 0 ? _submitted + 1 : _submitted, (Action)next));
            return;
        }
        _held.Remove(writer);
    }

    /// <summary>Writes the clean-stop marker, which is the last write.</summary>
    private void OnClose(IActorRef sender) => WhenSettled(_self, () =>
    {
        _isClosed = true;
        try
        {
            _disk.Data.MarkCleanStop();
        }
        catch (WriteRefusedException)
        {
            // The stop must not wait for space. Without the marker, the next start scans the data.
            _disk.IsBroken = true;
        }
        sender.Tell(StorageProtocol.DiskClosed.Instance);
    });

    private sealed class SubmitGathered : ILocalMessage
    {
        public static readonly SubmitGathered Instance = new();
    }

    private sealed class Retry : ILocalMessage
    {
        public static readonly Retry Instance = new();
    }

    private sealed record JobEnded(IActorRef Writer, long Generation) : ILocalMessage;

    private sealed record BatchEnded(Exception? Failure) : ILocalMessage;

    /// <summary>The number of completed batches of one generation. Written by one thread at a time, as each ends.</summary>
    private sealed class Progress(OperationTimer timer, ChangeLists lists)
    {
        public readonly ChangeLists Lists = lists;
        public readonly OperationTimer Timer = timer;
        public readonly MessageBatcher Replies = new();
        public long Ended;
        public bool IsAwaited;
    }

    /// <summary>An action to run once the given batch has completed.</summary>
    private readonly record struct Settling(IActorRef Writer, long Batch, Action Action);
}
