using Akka.Actor;
using Akka.Event;

namespace KvStore.Wire;

/// <summary>
/// A message that never leaves its process. No serializer has to know it, not even in an actor system that tries one on every message
/// (<c>akka.actor.serialize-messages</c>, which many programs have on in their tests).
/// </summary>
/// <remarks>A late answer to a finished request is normal, so it stays out of the dead-letter log of a program that embeds a node.</remarks>
public interface ILocalMessage : INoSerializationVerificationNeeded, IDeadLetterSuppression;
