using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// Divides the calls of an embedded node's client by key among one <see cref="ClientActor"/> for each shard of the node. The
/// first actor also runs the calls without a key, and all calls until the node is ready. Thread-safe.
/// <para>Invariant: an actor runs a call with a ring at least as new as any that the caller has got from the client.</para>
/// </summary>
/// <param name="first">The client's first actor.</param>
/// <param name="ring">The ring of that actor.</param>
/// <param name="node">Completes when the node is ready.</param>
/// <param name="start">Starts another actor, which stops with the actor system.</param>
internal sealed class ClientShards(
    IActorRef first, StrongBox<Ring?> ring, Task<InProcessNode.Endpoint> node, Func<IActorRef> start)
{
    private readonly Lock _gate = new();
    private IActorRef[]? _actors;
    private volatile Ring? _shared;

    public IActorRef For(object message)
    {
        if (!node.IsCompletedSuccessfully || node.Result.Shards == 1 || message is not KeyCall call || ring.Value is null)
            return first;
        if (!ReferenceEquals(ring.Value, _shared)) ShareRing();
        return _actors![HashSlot.Of(call.Key.Key.Span) % _actors.Length];
    }

    private void ShareRing()
    {
        lock (_gate)
        {
            try
            {
                _actors ??= [first, .. Enumerable.Range(1, node.Result.Shards - 1).Select(_ => start())];
            }
            catch (InvalidOperationException)
            {
                _actors = [first]; // The actor system is terminating.
            }
            var newest = ring.Value!;
            foreach (var actor in _actors.Skip(1)) actor.Tell(new ClientProtocol.RingReply(newest), first);
            _shared = newest;
        }
    }
}
