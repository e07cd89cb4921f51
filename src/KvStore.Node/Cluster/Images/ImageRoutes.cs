using System.Collections.Concurrent;
using Akka.Actor;
using KvStore.Core.Identity;

namespace KvStore.Node.Images;

/// <summary>
/// Issues the ids of a node's fetches and exports, and finds the actor of a running fetch, which may be any actor's child.
/// Thread-safe.
/// </summary>
/// <param name="process">The id of this process. Ids start from it, so no message for an earlier process matches.</param>
internal sealed class ImageRoutes(ulong process)
{
    private readonly ConcurrentDictionary<(NodeId Source, ulong Fetch), IActorRef> _fetches = new();
    private ulong _lastId = process;

    public ulong NextId() => Interlocked.Increment(ref _lastId);

    public void Add(NodeId source, ulong fetch, IActorRef actor) => _fetches[(source, fetch)] = actor;

    public void Remove(NodeId source, ulong fetch) => _fetches.TryRemove((source, fetch), out _);

    public IActorRef? Find(NodeId source, ulong fetch) => _fetches.GetValueOrDefault((source, fetch));
}
