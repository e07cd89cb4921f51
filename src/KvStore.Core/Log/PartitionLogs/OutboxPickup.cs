using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// The last step of a batch in a partition with outbox entries: it deletes those that were delivered, and collects the next
/// deliveries. They are sent once the batch is chosen, so they need no round of their own. Immutable.
/// </summary>
/// <param name="Delivered">The highest number that each destination is known to have applied.</param>
/// <param name="Busy">The destinations to leave out.</param>
/// <param name="First">The destination to begin with, so that none starves.</param>
/// <param name="MustRemove">Whether to delete entries even if the batch changes nothing else.</param>
internal sealed record OutboxPickup(
    ImmutableDictionary<PartitionId, ulong> Delivered, ImmutableHashSet<PartitionId> Busy, PartitionId First, bool MustRemove)
{
    public const int MaxDeliveries = 16;

    public static readonly OutboxPickup Initial = new(ImmutableDictionary<PartitionId, ulong>.Empty, [], default, false);

    /// <summary>The number of deliveries in flight.</summary>
    public int InFlight { get; init; }

    /// <summary>Returns null if the outbox was empty, and still is.</summary>
    public Result? Run(BatchContext batch)
    {
        if (!batch.Agenda.HasOutbox) return null;
        var outbox = batch.Outbox;
        if (MustRemove || !batch.Rows.IsEmpty) outbox.Remove(Delivered);
        outbox.Flush();
        OutboxMark[] newest = [.. outbox.Newest];
        var due = newest.Where(mark => !Busy.Contains(mark.Destination) && mark.Sequence > DeliveredTo(mark.Destination))
            .OrderBy(mark => mark.Destination.Value < First.Value)
            .Take(MaxDeliveries - InFlight);
        return new Result(
            [.. due.Select(mark => outbox.DeliveryTo(mark.Destination, DeliveredTo(mark.Destination)))], newest, outbox.Bytes);
    }

    private ulong DeliveredTo(PartitionId destination) => Delivered.GetValueOrDefault(destination);

    /// <param name="Deliveries">The deliveries to send.</param>
    /// <param name="Newest">The newest entry of each destination that still has entries, delivered or not.</param>
    /// <param name="Bytes">The size of the entries that are still stored.</param>
    public sealed record Result(IReadOnlyList<OutboxDelivery> Deliveries, IReadOnlyList<OutboxMark> Newest, long Bytes);
}
