using Akka.Actor;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>Starts one incarnation of an <see cref="EntityActor"/>, and sends it commands.</summary>
internal sealed class Entity
{
    private readonly IActorRef _actor;
    private readonly Task _stopped;

    public Entity(Application application, string id)
    {
        _actor = application.System.ActorOf(Props.Create<EntityActor>(id));
        _stopped = _actor.WatchAsync();
    }

    /// <summary>Persists words atomically, if there are any. Returns the actor's state, or null if it has stopped.</summary>
    public async Task<string[]?> Append(params string[] words)
    {
        using var observed = RequestObserver.Begin();
        var state = _actor.Ask<string[]>(words, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(state, _stopped);
        return state.IsCompleted ? await state : null;
    }
}
