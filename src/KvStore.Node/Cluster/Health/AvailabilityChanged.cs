using KvStore.Wire;

namespace KvStore.Node.Health;

/// <summary>Published on the event stream when a node has become slow, healthy, unreachable or reachable.</summary>
internal sealed class AvailabilityChanged : ILocalMessage
{
    public static readonly AvailabilityChanged Instance = new();
}
