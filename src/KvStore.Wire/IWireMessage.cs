using Akka.Actor;
using Akka.Event;

namespace KvStore.Wire;

/// <summary>A message that can be sent between nodes. <see cref="WireCodec"/> has the closed list of them.</summary>
/// <remarks>A late reply to a finished request is normal, so it is kept out of the embedding program's dead-letter log.</remarks>
internal interface IWireMessage : INoSerializationVerificationNeeded, IDeadLetterSuppression;
