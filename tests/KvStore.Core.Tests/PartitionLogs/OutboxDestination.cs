using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>
/// The other partition of a <see cref="LogWorld"/>. It has one row, and fails if that row's number ever decreases.
/// </summary>
internal sealed class OutboxDestination(LogWorld world)
{
    public static readonly BucketKey PartitionKey = new(LogWorld.Bucket.Name, Key.Of("elsewhere"));
    public static readonly byte[] SortKey = [1];

    private MemoryLog _rows = MemoryLog.Empty;

    public bool IsDown { get; set; }

    public long Number => _rows.TryGet(new BucketRows(LogWorld.Bucket).Sorted(PartitionKey.Key, SortKey), out var value)
        ? long.Parse(Encoding.ASCII.GetString(value.Span))
        : 0;

    /// <summary>
    /// Returns whether the source learns that it was applied. In a lossy world it may also arrive late or twice.
    /// </summary>
    public OutboxDelivery? Receive(OutboxDelivery delivery)
    {
        if (IsDown) return null;
        var sent = RowRequest.Decode(delivery.Encode())!;
        if (world.IsLossy) world.After(world.Delay(TimeSpan.FromSeconds(3)), () => Apply(sent));
        if (world.IsLossy && world.Random.Next(4) == 0) return null;
        return delivery.AppliedBy(Apply(sent));
    }

    private ReadOnlyMemory<byte> Apply(RowRequest delivery)
    {
        var (_, _, time, random, isReachable) = world.Nodes[0].View;
        var view = new LogView(world.Ring, world.Ring.PartitionOf(PartitionKey), time, random, isReachable);
        var batch = new BatchContext(new RowDraft(_rows), view, default, world.Options);
        var before = Number;
        var result = delivery.Run(batch, default);
        _rows = _rows.With(batch.Rows.ToWrites());
        Assert.True(Number >= before, "an older entry of the outbox was applied after a newer one");
        return result.Answer is LogAnswer.Encoded(var reply) ? reply : default;
    }
}
