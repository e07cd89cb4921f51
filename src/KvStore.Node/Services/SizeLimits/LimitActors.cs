using Akka.Actor;
using KvStore.Core.Placement;
using KvStore.Core.SizeLimits;

namespace KvStore.Node.SizeLimits;

/// <summary>Keeps one <see cref="SizeLimitActor"/> for each bucket that has a limit. Owned by the node supervisor.</summary>
internal sealed class LimitActors(LimitContext context, IActorContext supervisor)
{
    /// <summary>The records of recent use take at most this part of the memory budget.</summary>
    private const int MemoryDivisor = 64;

    private readonly Dictionary<BucketUse, IActorRef> _actors = [];
    private long _started;

    public void OnRing(Ring ring)
    {
        var uses = context.Requests.Sizes;
        uses.Follow(ring, context.Node.Settings.Memory.TotalBytes / MemoryDivisor);
        foreach (var use in _actors.Keys.Except(uses.All).ToList())
        {
            supervisor.Stop(_actors[use]);
            _actors.Remove(use);
        }
        foreach (var use in uses.All.Except(_actors.Keys).ToList())
            _actors.Add(use, supervisor.ActorOf(SizeLimitActor.Props(context, use), $"limit-{++_started}"));
    }

    public void Stop()
    {
        foreach (var actor in _actors.Values) supervisor.Stop(actor);
    }
}
