using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Coordination;
using KvStore.Node.Leaders;
using KvStore.Node.Routing;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// Collects the reads, writes and commands that a coordinator begins during one loop iteration, and starts them as batches. Each
/// plain read or write takes a request slot here. Owned by the coordinator actor.
/// </summary>
internal sealed class OpenBatches(
    RequestContext context, RequestCapacity slots, Aggregates aggregates, PartitionViews views, MessageBatcher outbox)
    : ILeaderOutput
{
    private readonly PartCommits _commits = new(context, outbox);
    private QuorumReadBatch? _reads;
    private QuorumWriteBatch? _writes;

    public bool IsEmpty => _reads is null && _writes is null && _commits.IsEmpty;

    /// <summary>The number of reads in the present message, for which a new batch makes room.</summary>
    public int ExpectedReads { get; set; }

    public void AddRead(PreferenceList preferenceList, Quorum quorum, ClientProtocol.Get get, IActorRef client, bool hasWaited)
    {
        slots.Take();
        if (!hasWaited && ReadsFor(preferenceList)?.TryAdd(preferenceList, quorum, get, client, views.IsHealthy) == true) return;
        context.Requests.OnStarted("get");
        var read = new ClientRead(context, preferenceList, quorum, get, client, views.Now) { HasWaited = hasWaited };
        aggregates.Start(new QuorumRead(read, slots));
    }

    public void AddCommit(PreferenceList preferenceList, BatchProtocol.PartCommit commit) => _commits.Add(preferenceList, commit);

    public void AddWrite(PreferenceList preferenceList, Quorum quorum, in QuorumWrite.Write write)
    {
        (_writes ??= new QuorumWriteBatch(context, slots)).Add(preferenceList, quorum, write, views.Now);
        slots.Take();
        if (_writes.IsFull) StartWrites();
    }

    public void AddCommands(QuorumBatch commands)
    {
        (_writes ??= new QuorumWriteBatch(context, slots)).Add(commands, views.Now);
        if (_writes.IsFull) StartWrites();
    }

    public void Start()
    {
        StartReads();
        StartWrites();
    }

    /// <summary>Releases the slots of the requests that have not started. Their clients time out.</summary>
    public void Stop()
    {
        _reads?.OnEnded();
        _writes?.OnEnded();
    }

    /// <summary>A read or a write that overtook the commit of a part would find its key still reserved.</summary>
    private void SendCommits()
    {
        if (_commits.IsEmpty) return;
        _commits.Flush();
        outbox.Flush();
    }

    /// <summary>Returns null if the local replica must be created first.</summary>
    private QuorumReadBatch? ReadsFor(PreferenceList list)
    {
        if (context.Table.Find(list.Partition, list.Epoch) is null && list.IsPrimary(context.Self)) return null;
        if (_reads is { } open && (open.IsFull || open.Epoch != list.Epoch)) StartReads();
        return _reads ??= new QuorumReadBatch(context, slots, list.Epoch, Math.Clamp(ExpectedReads, 1, BatchProtocol.MaxEntries));
    }

    private void StartReads()
    {
        SendCommits();
        if (_reads is { Count: > 0 })
        {
            context.Requests.OnStarted("get", _reads.Count);
            aggregates.Start(_reads);
        }
        _reads = null;
    }

    private void StartWrites()
    {
        SendCommits();
        if (_writes is not null) aggregates.Start(_writes);
        _writes = null;
    }
}
