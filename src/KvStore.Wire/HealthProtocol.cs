using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>
/// The messages that detect slow nodes. They are one-way messages, so that a link whose request limit is reached still carries
/// them.
/// </summary>
internal static class HealthProtocol
{
    /// <summary>Requests a <see cref="ProbeReply"/>. <paramref name="SentAt"/> is on the sender's monotonic clock.</summary>
    public sealed record Probe(NodeId From, TimeSpan SentAt) : IWireMessage;

    /// <summary>Echoes the probe's time, and reports the state of the replying node's storage.</summary>
    public sealed record ProbeReply(NodeId From, TimeSpan SentAt, StorageHealth Storage) : IWireMessage;

    /// <summary>Asks a node to admit less, because a replica of the sender lags.</summary>
    public sealed record LagReport(NodeId From) : IWireMessage;
}
