using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// The plain writes and the batches of commands that a coordinator starts in one pass, across partitions. These entries share
/// their messages to the replicas (<see cref="WriteMessages"/>), one timer, and each reading of the clock and of the nodes'
/// health. The coordinator fills it, and then only its aggregate uses it.
/// <para>Invariants: (1) an entry has its own term, deadline and outcome, and never waits for another; (2) an entry that throws
/// ends alone; (3) a plain write holds one slot until it ends.</para>
/// </summary>
internal sealed class QuorumWriteBatch(RequestContext context, RequestCapacity slots) : QuorumRequest
{
    private static readonly object Begin = new();

    /// <summary>An entry is null once it has ended. Its index is the tag of its own messages.</summary>
    private readonly List<WriteDriver?> _entries = [];

    /// <summary>The nodes that were found healthy since the present message arrived.</summary>
    private readonly List<NodeId> _healthy = [];
    private PreferenceList? _lastHealthy;

    private Alarm? _alarm;
    private TimeSpan _began;
    private TimeSpan _reviewAt = TimeSpan.MaxValue;
    private int _ended;
    private int _puts;
    private int _endedPuts;
    private int _donePuts;
    private int _doneCommands;

    public RequestContext Node => context;

    public bool IsFull => _entries.Count == BatchProtocol.MaxEntries;

    /// <summary>The time at which the present message arrived.</summary>
    public TimeSpan Now { get; private set; }

    public WriteMessages Messages { get; private set; } = null!;

    /// <summary>Adds a plain write, for which the caller has taken a slot.</summary>
    public void Add(PreferenceList list, Quorum quorum, in QuorumWrite.Write write, TimeSpan now)
    {
        _puts++;
        Append(new QuorumWrite(list, quorum, write, now + write.Put.Budget), now);
    }

    public void Add(QuorumBatch commands, TimeSpan now) => Append(commands, now);

    public override void OnStart()
    {
        Now = context.Alarms.Now;
        Messages = new WriteMessages(context, Self, Outbox, _entries.Count);
        if (_puts > 0) context.Requests.OnStarted("put", _puts);
        // Batches of commands are counted under the label "turn", which is kept for compatibility.
        if (_puts < _entries.Count) context.Requests.OnStarted("turn", _entries.Count - _puts);
        for (var i = 0; i < _entries.Count; i++) Deliver(i, Begin);
        EndPass();
    }

    public override void OnMessage(object message)
    {
        Now = context.Alarms.Now;
        if (message is Tagged { Tag: >= 0 } own) Deliver((int)own.Tag, own.Answer);
        else if (message is Tagged shared) OnReplies(Messages.EntriesOf(shared.Tag), shared.Answer);
        else if (message == _alarm)
        {
            // The entries that are still counted hand over, and set their own timers.
            _alarm = null;
            _reviewAt = TimeSpan.MaxValue;
            for (var i = 0; i < _entries.Count; i++) Deliver(i, message);
        }
        EndPass();
    }

    public override void OnEnded()
    {
        context.Alarms.Cancel(_alarm);
        for (var i = 0; _ended < _entries.Count; i++)
        {
            if (_entries[i] is { } entry) End(entry);
        }
        if (_endedPuts > 0) slots.Release(_endedPuts);
    }

    /// <summary>Whether all primaries are reachable, and none is slow.</summary>
    public bool IsHealthy(PreferenceList list)
    {
        // A write asks twice as it starts: for its overwrite check, and for its count.
        if (ReferenceEquals(list, _lastHealthy)) return true;
        foreach (var node in list.Primaries)
        {
            if (IsKnownHealthy(node)) continue;
            if (!context.IsRoutable(node) || context.IsSlow(node)) return false;
            _healthy.Add(node);
        }
        _lastHealthy = list;
        return true;
    }

    /// <summary>Makes the counted entries hand over at this time, or earlier.</summary>
    public void ReviewBy(TimeSpan time)
    {
        if (time < _reviewAt) _reviewAt = time;
    }

    public void OnPutReplied(RequestResult result)
    {
        if (result == RequestResult.Done) _donePuts++;
        else context.Requests.OnWritten(result, Now - _began);
    }

    public void OnCommandsReplied(RequestResult result)
    {
        if (result == RequestResult.Done) _doneCommands++;
        else context.Requests.OnBatch(result, Now - _began);
    }

    private void Append(WriteDriver entry, TimeSpan now)
    {
        if (_entries.Count == 0) _began = now;
        entry.Join(this, _entries.Count);
        _entries.Add(entry);
    }

    private bool IsKnownHealthy(NodeId node)
    {
        foreach (var known in CollectionsMarshal.AsSpan(_healthy))
        {
            if (known == node) return true;
        }
        return false;
    }

    private void OnReplies(WriteMessages.SentEntry[] sent, object answer)
    {
        if (answer is BatchProtocol.EntryReplies replies)
        {
            foreach (ref readonly var reply in replies.Replies.AsSpan())
            {
                if (reply.Message is null) continue;
                sent[reply.Index].HasReply = true;
                Deliver(sent[reply.Index].Index, reply.Message);
            }
        }
        else if (answer is ReplicaProtocol.ReplicaRefused)
        {
            foreach (ref var entry in sent.AsSpan())
            {
                if (!entry.HasReply) Deliver(entry.Index, answer);
                entry.HasReply = true;
            }
        }
    }

    private void Deliver(int index, object message)
    {
        if (_entries[index] is not { } entry) return;
        try
        {
            if (message == Begin) entry.OnStart();
            else entry.OnMessage(message);
            if (!entry.IsFinished) return;
        }
        catch (Exception failure) when (FailureBoundary.Contains(failure))
        {
            AggregateActor.LogFailure(failure);
        }
        End(entry);
    }

    private void End(WriteDriver entry)
    {
        _entries[entry.Index] = null;
        _ended++;
        if (entry is QuorumWrite) _endedPuts++;
        entry.OnEnded();
    }

    private void EndPass()
    {
        Messages.Flush();
        if (_donePuts > 0) context.Requests.OnWritten(RequestResult.Done, Now - _began, _donePuts);
        if (_doneCommands > 0) context.Requests.OnBatch(RequestResult.Done, Now - _began, _doneCommands);
        if (_endedPuts > 0) slots.Release(_endedPuts);
        _donePuts = 0;
        _doneCommands = 0;
        _endedPuts = 0;
        _healthy.Clear();
        _lastHealthy = null;
        IsFinished = _ended == _entries.Count;
        if (!IsFinished && _reviewAt < (_alarm?.Due ?? TimeSpan.MaxValue)) context.Alarms.SetAt(ref _alarm, _reviewAt, Self);
    }
}
