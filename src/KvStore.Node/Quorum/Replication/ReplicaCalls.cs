using KvStore.Core;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;
using KvStore.Node.Actors;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// A replica's calls in flight. It assigns their ids, and delivers each result to the requester, or to the callback of an
/// exchange, a reap round or a retirement. Owned by a <see cref="ReplicaServer"/>; not thread-safe.
/// <para>Invariants: (1) an id is a serial number followed by the call's index in the table, so an ended call's id does not match
/// the call that takes its place; (2) a call is completed at most once.</para>
/// </summary>
internal sealed class ReplicaCalls(ReplicaShardView slot)
{
    private const int IndexBits = 24;

    private readonly Stack<int> _free = new();

    /// <summary>Index 0 stays unused, so that no id equals <see cref="CallId.None"/>.</summary>
    private Call[] _calls = new Call[4];
    private int _lastIndex;
    private long _serial;
    private int _longCalls;

    /// <summary>Whether a call that may run long has yet to run.</summary>
    public bool HasLongCalls => _longCalls > 0;

    public CallId Add(Requester from)
    {
        ref var call = ref Begin();
        call.From = from;
        return call.Id;
    }

    /// <summary>Adds the call of a batch, which goes back into its handover before the first reply.</summary>
    public CallId Add(Requester from, Handover<CommandBatch> handover, CommandBatch taken)
    {
        ref var call = ref Begin();
        call.From = from;
        call.Handover = handover;
        call.Batch = taken;
        call.MayRunLong = taken.MayRunLong;
        if (call.MayRunLong) _longCalls++;
        return call.Id;
    }

    public CallId Add(Action<ReplicaEffect> done)
    {
        ref var call = ref Begin();
        call.Done = done;
        return call.Id;
    }

    /// <summary>Records a read whose reply is not just the stored state.</summary>
    public void AddRead(CallId id, ReplicaProtocol.ReadReplica read) => Find(id).Read = read;

    public ReplicaProtocol.ReadReplica? ReadOf(CallId id) => Find(id).Read;

    /// <summary>Sends the intermediate reply of a call that has run. It remains in flight.</summary>
    public void Notify(CallId id, object message)
    {
        ref var call = ref Find(id);
        Invariant.Check(!call.Id.IsNone, "only a call in flight is notified");
        if (call.MayRunLong) _longCalls--;
        call.MayRunLong = false;
        ReturnBatch(ref call);
        slot.Pass.Reply(call.From, message);
    }

    /// <summary>Completes a call that has a callback. Returns false for any other call.</summary>
    public bool TryCallBack(CallId id, ReplicaEffect result)
    {
        ref var call = ref Find(id);
        if (call.Done is not { } done) return false;
        End(ref call);
        done(result);
        return true;
    }

    /// <summary>Completes a requester's call.</summary>
    public void Reply(CallId id, object reply)
    {
        ref var call = ref Find(id);
        if (call.Id.IsNone) return;
        ReturnBatch(ref call);
        slot.Pass.Reply(call.From, reply);
        End(ref call);
    }

    private static void ReturnBatch(ref Call call)
    {
        if (call.Batch is null) return;
        call.Handover!.Return(call.Batch);
        call.Batch = null;
    }

    private static int IndexOf(CallId id) => (int)(id.Value & ((1 << IndexBits) - 1));

    /// <summary>Returns the unused entry if the call is not in flight.</summary>
    private ref Call Find(CallId id)
    {
        ref var call = ref _calls[IndexOf(id)];
        return ref call.Id.Value == id.Value ? ref call : ref _calls[0];
    }

    private ref Call Begin()
    {
        if (!_free.TryPop(out var index) && (index = ++_lastIndex) == _calls.Length) Array.Resize(ref _calls, 2 * index);
        ref var call = ref _calls[index];
        call.Id = new CallId((++_serial << IndexBits) + index);
        return ref call;
    }

    private void End(ref Call call)
    {
        if (call.MayRunLong) _longCalls--;
        _free.Push(IndexOf(call.Id));
        call = default;
    }

    private struct Call
    {
        public CallId Id;
        public Requester From;
        public Action<ReplicaEffect>? Done;
        public ReplicaProtocol.ReadReplica? Read;
        public Handover<CommandBatch>? Handover;
        public CommandBatch? Batch;
        public bool MayRunLong;
    }
}
