using System.Linq.Expressions;
using Akka.Actor;

namespace KvStore.Node.Actors;

/// <summary>
/// Creates local-only props. The store's actors take in-process objects as arguments, which must not be serialized even when
/// <c>akka.actor.serialize-creators</c> is on.
/// </summary>
internal static class LocalProps
{
    public static Props Of<TActor>(Expression<Func<TActor>> factory)
        where TActor : ActorBase => Props.Create(factory).WithDeploy(Deploy.Local);
}
