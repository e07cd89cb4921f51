using KvStore.Core.Identity;

namespace KvStore.Transfer.Journals;

/// <summary>
/// Each index has its own order of concurrent events, and SQL has one. This postpones events so that those which a projection has
/// processed precede those which it has not, and those of each id stay in order.
/// </summary>
internal static class ExportOrder
{
    public const int MaxOffsets = 64;

    private const long MaxHeldBytes = 128 << 20, Overhead = 256;

    /// <param name="events">The events, in the preferred order.</param>
    /// <param name="processed">The number of them that each projection has processed. It is counted down.</param>
    public static IEnumerable<ExportedEvent> Arrange(IEnumerable<ExportedEvent> events, long[] processed)
    {
        var held = new List<ExportedEvent>();
        var heldIds = new HashSet<Key>();
        var heldBytes = 0L;
        var waiting = processed.Index().Where(one => one.Item > 0).Aggregate(0UL, (mask, one) => mask | 1UL << one.Index);
        var work = new Stack<ExportedEvent>();
        foreach (var next in events)
        {
            for (work.Push(next); work.TryPop(out var one);)
            {
                if ((one.Pending & waiting) != 0 || heldIds.Contains(one.Id))
                {
                    held.Add(one);
                    heldIds.Add(one.Id);
                    if ((heldBytes += one.Row.Length + Overhead) > MaxHeldBytes) throw Impossible();
                    continue;
                }
                yield return one;
                var before = waiting;
                for (var i = 0; i < processed.Length; i++)
                {
                    if (one.IsProcessedBy(i) && --processed[i] == 0) waiting &= ~(1UL << i);
                }
                if (waiting == before) continue;
                for (var i = held.Count - 1; i >= 0; i--) work.Push(held[i]);
                held = [];
                heldIds = [];
                heldBytes = 0;
            }
        }
        if (held.Count > 0) throw Impossible();
    }

    private static TransferAbortedException Impossible() =>
        new("No order of the events was found that suits every --offset. Let the projections catch up first.");
}

/// <param name="Id">The persistence id.</param>
/// <param name="SequenceNr">The sequence number.</param>
/// <param name="Processed">A bit for each projection that has processed it.</param>
/// <param name="Pending">A bit for each projection that has yet to.</param>
/// <param name="Row">The value of its row.</param>
internal sealed record ExportedEvent(Key Id, long SequenceNr, ulong Processed, ulong Pending, ReadOnlyMemory<byte> Row)
{
    public bool IsProcessedBy(int projection) => (Processed >> projection & 1) != 0;
}

/// <summary>How far a projection has read a tag, or all events if that is null.</summary>
internal sealed record ProjectionOffset(string? Tag, long Offset);
