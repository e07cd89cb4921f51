using Akka.Actor;
using KvStore.Core.Elections;
using KvStore.Core.Routing;

namespace KvStore.Node.Calls;

/// <summary>How a write, a command or a strong request reached the coordinator.</summary>
/// <param name="ReplyTo">The recipient of the reply.</param>
/// <param name="MayRoute">Whether the request may still be routed to an elected leader. False once it has passed through the
/// origin's router.</param>
internal readonly record struct Arrival(IActorRef ReplyTo, bool MayRoute = true)
{
    /// <summary>The term in which this node must run it; null if it is not bound to a term.</summary>
    public Mandate? Mandate { get; init; }

    /// <summary>Its attempts in earlier terms whose outcome is unknown; null if there are none.</summary>
    public EarlierAttempts? EarlierAttempts { get; init; }
}
