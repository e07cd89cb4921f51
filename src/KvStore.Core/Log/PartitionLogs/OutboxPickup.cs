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
    ImmutableDictionary<PartitionId, ulong> Delivered, PartitionId[] Busy, PartitionId First, bool MustRemove)
{
    public const int MaxDeliveries = 16;

    public static readonly OutboxPickup Initial = new(ImmutableDictionary<PartitionId, ulong>.Empty, [], default, false);

    /// <summary>The number of deliveries that may begin.</summary>
    public int Room { get; init; } = MaxDeliveries;

    /// <summary>Returns null if the outbox was empty, and still is.</summary>
    public Result? Run(BatchContext batch)
    {
        if (!batch.Agenda.HasOutbox) return null;
        var outbox = batch.Outbox;
        if (MustRemove || !batch.Rows.IsEmpty) outbox.Remove(Delivered);
        outbox.Flush();
        var newest = outbox.Newest;
        var deliveries = new List<OutboxDelivery>();
        var start = 0;
        while (start < newest.Length && newest[start].Destination.Value < First.Value) start++;
        for (var i = 0; i < newest.Length && deliveries.Count < Room; i++)
        {
            var (destination, last) = newest[(start + i) % newest.Length];
            if (DeliveredTo(destination) is var delivered && last > delivered && !Busy.AsSpan().Contains(destination))
                deliveries.Add(outbox.DeliveryTo(destination, delivered));
        }
        return new Result(deliveries, newest, outbox.Bytes);
    }

    private ulong DeliveredTo(PartitionId destination) => Delivered.GetValueOrDefault(destination);

    /// <param name="Deliveries">The deliveries to send.</param>
    /// <param name="Newest">The newest entry of each destination that still has entries, delivered or not.</param>
    /// <param name="Bytes">The size of the entries that are still stored.</param>
    public sealed record Result(IReadOnlyList<OutboxDelivery> Deliveries, IReadOnlyList<OutboxMark> Newest, long Bytes);
}
