using System.Collections.Immutable;

namespace KvStore.Core.Links;

/// <summary>A group of messages that is sent between two nodes as a unit.</summary>
/// <param name="Process">The sending process.</param>
/// <param name="To">The destination process. Any other process discards the batch.</param>
/// <param name="Number">The sender's batch sequence number on this link; 0 for a batch that only carries an
/// acknowledgment.</param>
/// <param name="Acknowledged">The highest batch number that the sender has received in the other direction.</param>
/// <param name="WantsAck">Whether the sender buffers further messages until this batch is acknowledged.</param>
/// <param name="SentAt">The sender's monotonic clock at the time of sending.</param>
/// <param name="Items">The messages.</param>
internal sealed record LinkBatch(
    ulong Process, ulong To, ulong Number, ulong Acknowledged, bool WantsAck, TimeSpan SentAt, ImmutableArray<LinkItem> Items);
