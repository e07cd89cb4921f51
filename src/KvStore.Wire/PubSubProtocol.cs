using KvStore.Core.Identity;
using KvStore.Core.PubSub;

namespace KvStore.Wire;

/// <summary>The one-way messages of publish/subscribe.</summary>
internal static class PubSubProtocol
{
    public sealed record PubSubEnvelope(NodeId From, PubSubBatch Batch) : IWireMessage;

    /// <summary>Acknowledges the batch with these processes and this number.</summary>
    public sealed record PubSubAck(NodeId From, ulong BatchFrom, ulong BatchTo, ulong Number) : IWireMessage;
}
