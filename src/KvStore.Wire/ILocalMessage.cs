using Akka.Actor;
using Akka.Event;

namespace KvStore.Wire;

/// <summary>
/// A message that never leaves its process. It needs no serializer, even under <c>akka.actor.serialize-messages</c>, which many
/// programs enable in their tests.
/// </summary>
/// <remarks>A late reply to a finished request is normal, so it is kept out of the embedding program's dead-letter log.</remarks>
internal interface ILocalMessage : INoSerializationVerificationNeeded, IDeadLetterSuppression;
