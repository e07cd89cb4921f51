using Akka.Actor;
using Akka.Event;

namespace KvStore.Wire;

/// <summary>A message that may travel between nodes. The list of them is closed: <see cref="WireCodec"/>.</summary>
/// <remarks>A late answer to a finished request is normal, so it stays out of the dead-letter log of a program that embeds a node.</remarks>
public interface IWireMessage : INoSerializationVerificationNeeded, IDeadLetterSuppression;
