using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Replication;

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
    private readonly Dictionary<CallId, ImmutableArray<RequestId>> _repeats = [];
    private readonly Dictionary<CallId, RequestId> _repeatedWrites = [];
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

    /// <summary>Records the retried commands whose cached replies a read must return.</summary>
    public void AddRepeats(CallId read, ImmutableArray<RequestId> repeats) => _repeats.Add(read, repeats);

    /// <summary>Records the retried plain write whose dot a read must return.</summary>
    public void AddRepeatedWrite(CallId read, RequestId write) => _repeatedWrites.Add(read, write);

    public RequestId RepeatedWriteOf(CallId read) => _repeatedWrites.GetValueOrDefault(read);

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
        if (_repeatedWrites.Count > 0) _repeatedWrites.Remove(call);
        if (_callers.Remove(call, out var caller)) caller.Tell(reply);
    }

    public bool HasRepeats(CallId read) => _repeats.Count > 0 && _repeats.ContainsKey(read);

    /// <summary>
    /// Returns the cached replies to the retried commands that a read lists. They match the state that the read returns.
    /// </summary>
    public ImmutableArray<CachedReply> CachedReplies(CallId read, ReplyCache cache)
    {
        if (_repeats.Count == 0 || !_repeats.TryGetValue(read, out var repeats)) return [];
        var replies = ImmutableArray.CreateBuilder<CachedReply>();
        foreach (var request in repeats)
        {
            if (cache.TryFind(request, out var reply)) replies.Add(new CachedReply(request, reply));
        }
        return replies.DrainToImmutable();
    }
}
