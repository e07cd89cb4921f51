using System.Collections.Immutable;

namespace KvStore.Core.PubSub;

/// <summary>What one node sends to another in one step: changes to its subscriptions, and messages.</summary>
/// <param name="From">The sender's process.</param>
/// <param name="To">The process for which the batch is meant.</param>
/// <param name="Number">The sequence number between these two processes, starting at 1.</param>
/// <param name="StartsSnapshot">Whether the receiver must first forget the sender's subscriptions.</param>
/// <param name="IsComplete">Whether the last snapshot has been sent in full, with this batch or an earlier one.</param>
/// <param name="Counts">The current number of subscribers of each changed topic; 0 removes it.</param>
/// <param name="Messages">The messages, in the order of their publication.</param>
internal sealed record PubSubBatch(
    ulong From, ulong To, ulong Number, bool StartsSnapshot, bool IsComplete,
    ImmutableArray<(Topic Topic, int Subscribers)> Counts, ImmutableArray<Publication> Messages)
{
    /// <summary>The approximate size of a count without its topic's name.</summary>
    public const int CountOverhead = 16;

    public long MessageBytes
    {
        get
        {
            var bytes = 0L;
            foreach (var message in Messages) bytes += message.Size;
            return bytes;
        }
    }

    /// <summary>The approximate size in memory.</summary>
    public long Bytes =>
        MessageBytes + (Counts.IsEmpty ? 0 : Counts.Sum(static count => CountOverhead + count.Topic.Name.Length));
}

/// <summary>A message for the subscribers of a channel or a shard channel.</summary>
internal readonly record struct Publication(Topic Channel, ReadOnlyMemory<byte> Payload)
{
    private const int Overhead = 64;

    /// <summary>The approximate size in memory, in bytes.</summary>
    public int Size => Overhead + Channel.Name.Length + Payload.Length;
}
