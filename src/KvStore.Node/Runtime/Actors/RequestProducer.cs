using Akka.Actor;

namespace KvStore.Node.Actors;

/// <summary>
/// Creates the actor of one request. Props built from an expression would parse it and find the constructor by reflection for
/// every request, which takes longer than all of the actor's work.
/// </summary>
internal sealed class RequestProducer<T>(Func<T> make) : IIndirectActorProducer
    where T : ActorBase
{
    public Type ActorType => typeof(T);

    public ActorBase Produce() => make();

    public void Release(ActorBase actor)
    {
        // There is nothing to release.
    }
}
