using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.Actors;

/// <summary>A message that was sent to a <see cref="HostedAddress"/>.</summary>
internal sealed record HostedMessage(HostedAddress To, object Message) : ILocalMessage;

/// <summary>
/// A frequent message from which its host can tell the addressees. It arrives without a <see cref="HostedMessage"/>, which saves
/// an allocation.
/// </summary>
internal interface ISelfAddressed : ILocalMessage;
