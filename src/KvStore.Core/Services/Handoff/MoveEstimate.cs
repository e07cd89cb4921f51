namespace KvStore.Core.Handoff;

/// <summary>A node's figures of the running ring change. The default is that of a ring at rest.</summary>
/// <param name="BytesReceived">The bytes of images that it has received during the change.</param>
/// <param name="BytesSent">The bytes of images that it has sent during the change.</param>
/// <param name="ReceiveRate">The recent bytes per second.</param>
/// <param name="SendRate">The recent bytes per second.</param>
/// <param name="RemainingSeconds">The time until all partitions of the cluster are filled; null if it is unknown.</param>
internal readonly record struct MoveEstimate(
    long BytesReceived, long BytesSent, long ReceiveRate, long SendRate, long? RemainingSeconds);
