using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>An entry that a group has delivered, and that is not acknowledged yet.</summary>
/// <param name="Id">The entry's ID.</param>
/// <param name="Consumer">The name of the consumer that owns it.</param>
/// <param name="DeliveredAt">The time of its last delivery, in Unix milliseconds.</param>
/// <param name="Deliveries">The number of its deliveries.</param>
internal readonly record struct PendingEntry(StreamId Id, ReadOnlyMemory<byte> Consumer, long DeliveredAt, long Deliveries)
{
    /// <summary>Whether XNACK has left it without an owner, so that any consumer can claim it at once.</summary>
    public bool IsReleased => Consumer.IsEmpty && DeliveredAt == 0;

    /// <summary>The count after another delivery. XNACK FATAL sets the highest, which stays.</summary>
    public long NextDeliveries => Deliveries == long.MaxValue ? Deliveries : Deliveries + 1;

    /// <summary>Decodes a cell under <see cref="CellNames.Pending"/>, whose length is given.</summary>
    public static PendingEntry Of(Member cell, int prefix)
    {
        var reader = new FieldReader(cell.Value);
        return new PendingEntry(
            StreamId.Read(cell.Name.Span[prefix..]), cell.Name[(prefix + StreamId.Size)..], reader.Signed(), reader.Signed());
    }

    /// <summary>Returns the milliseconds since the last delivery, which a leader with a faster clock may have made.</summary>
    public long IdleAt(long now) => Math.Max(0, now - DeliveredAt);

    public bool IsIdleFor(long milliseconds, long now) => IsReleased || IdleAt(now) >= milliseconds;

    /// <summary>
    /// Returns its cell, and its cell in the consumer's index. Both are named by ID and consumer, and are always written and
    /// removed together, so they agree after any merge. A released entry is in no index.
    /// </summary>
    public Member[] ToCells(ReadOnlySpan<byte> group) => IsReleased ? BothCells(group)[..1] : BothCells(group);

    /// <summary>Returns the cells to remove. Release 0.3.0 also indexed the released entries that it imported.</summary>
    public Member[] BothCells(ReadOnlySpan<byte> group)
    {
        var id = Id.ToBytes();
        var value = new byte[2 * ClockCodec.MaxVarint];
        var writer = new FieldWriter(value);
        writer.Signed(DeliveredAt);
        writer.Signed(Deliveries);
        return
        [
            new Member((byte[])[.. CellNames.Pending(group), .. id, .. Consumer.Span], value.AsMemory(0, writer.Length)),
            new Member((byte[])[.. CellNames.Owned(group, Consumer.Span), .. id], default),
        ];
    }
}
