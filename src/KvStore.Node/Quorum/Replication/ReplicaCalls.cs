using Akka.Actor;
using KvStore.Core.Replication;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// A replica's calls in flight. It assigns their ids, and delivers each result as a message to the actor that made the request,
/// or to the callback of an exchange, a reap round or a retirement. Owned by the replica actor, and used only on its thread.
/// <para>Invariants: (1) an id is never reused; (2) a call is completed at most once.</para>
/// </summary>
internal sealed class ReplicaCalls
{
    private readonly Dictionary<CallId, IActorRef> _callers = [];
    private readonly Dictionary<CallId, Action<ReplicaEffect>> _callbacks = [];
    private readonly Dictionary<CallId, ReplicaProtocol.ReadReplica> _repeats = [];
    private long _last;

    public CallId Add(IActorRef caller)
    {
        var call = new CallId(++_last);
        _callers.Add(call, caller);
        return call;
    }

    public CallId Add(Action<ReplicaEffect> done)
    {
        var call = new CallId(++_last);
        _callbacks.Add(call, done);
        return call;
    }

    /// <summary>Records a read that asks about the earlier attempts of repeated requests.</summary>
    public void AddRepeats(CallId call, ReplicaProtocol.ReadReplica read) => _repeats.Add(call, read);

    public ReplicaProtocol.ReadReplica? RepeatsOf(CallId call) => _repeats.GetValueOrDefault(call);

    /// <summary>Sends an intermediate reply. The call remains in flight.</summary>
    public void Notify(CallId call, object message) => _callers[call].Tell(message);

    /// <summary>Completes a call that has a callback. Returns false for any other call.</summary>
    public bool TryCallBack(CallId call, ReplicaEffect result)
    {
        if (!_callbacks.Remove(call, out var done)) return false;
        done(result);
        return true;
    }

    /// <summary>Completes an actor's call.</summary>
    public void Reply(CallId call, object reply)
    {
        if (_repeats.Count > 0) _repeats.Remove(call);
        if (_callers.Remove(call, out var caller)) caller.Tell(reply);
    }
}
