using KvStore.Core.Identity;

namespace KvStore.Core.Hints;

/// <summary>
/// The hints for one primary, in the order of their arrival. They are listed by partition, so that a search can skip the
/// partitions whose hints must wait: there may be millions. Owned by a <see cref="HintTable"/>; not thread-safe.
/// </summary>
internal sealed class HintQueue
{
    private readonly Dictionary<PartitionId, LinkedList<HintEntry>> _byPartition = [];
    private long _arrivals;

    public int Count { get; private set; }

    /// <summary>The first hint of a queue that is not empty.</summary>
    public HintEntry Oldest => _byPartition.Values.Select(hints => hints.First!.Value).MinBy(hint => hint.Arrival)!;

    public LinkedListNode<HintEntry> Add(HintEntry hint)
    {
        if (!_byPartition.TryGetValue(hint.Id.Partition, out var hints))
        {
            hints = [];
            _byPartition.Add(hint.Id.Partition, hints);
        }
        hint.Arrival = ++_arrivals;
        Count++;
        return hints.AddLast(hint);
    }

    public void Remove(LinkedListNode<HintEntry> node)
    {
        var hints = node.List!;
        hints.Remove(node);
        Count--;
        if (hints.Count == 0)
            _byPartition.Remove(node.Value.Id.Partition);
    }

    /// <summary>Returns the hints of the chosen partitions, oldest first. The queue must not change meanwhile.</summary>
    public IEnumerable<HintEntry> In(Func<PartitionId, bool> isChosen)
    {
        var next = new PriorityQueue<LinkedListNode<HintEntry>, long>(
            from entry in _byPartition
            where isChosen(entry.Key)
            let first = entry.Value.First!
            select (first, first.Value.Arrival));
        while (next.TryDequeue(out var node, out _))
        {
            yield return node.Value;
            if (node.Next is { } following)
                next.Enqueue(following, following.Value.Arrival);
        }
    }
}
