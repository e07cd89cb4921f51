using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Handoff;

/// <summary>
/// Chooses the waiting partitions whose new primaries take an image next, and collects their replies. It stays only a little
/// ahead of the moves, because the writes that an image lacks are copied one by one. Owned by a <see cref="MoveCoordinator"/>.
/// <para>Invariant: a partition is prepared only if each new primary has replied for its <see cref="Ring.ImageEpochOf"/>.</para>
/// </summary>
internal sealed class ImageSchedule
{
    private readonly SortedDictionary<PartitionId, Preparation> _begun = [];

    /// <summary>The number of partitions that wait for a reply.</summary>
    public int Running => _begun.Values.Count(preparation => preparation.Unanswered.Count > 0);

    /// <summary>The partitions whose move may begin.</summary>
    public IEnumerable<PartitionId> Prepared =>
        _begun.Where(entry => entry.Value.Unanswered.Count == 0).Select(entry => entry.Key);

    /// <summary>Forgets all replies. A receiver keeps its image, and replies again when it is asked.</summary>
    public void Reset() => _begun.Clear();

    public void OnRing(Ring ring)
    {
        // A change is canceled, a key is reaped, and the next change has the same receiver. Only the request in the new epoch
        // makes that receiver discard its old image, which still has the key.
        foreach (var (partition, preparation) in _begun.ToList())
        {
            if (!ImageMark.IsAwaited(ring, partition, preparation.Epoch))
                _begun.Remove(partition);
        }
    }

    /// <summary>Records a reply, and returns whether it was awaited.</summary>
    public bool OnPrepared(NodeId receiver, PartitionId partition, RingEpoch epoch)
    {
        if (!_begun.TryGetValue(partition, out var preparation) || preparation.Epoch != epoch)
            return false;
        return preparation.Unanswered.RemoveAll(fill => fill.Receiver == receiver) > 0;
    }

    /// <summary>Begins further partitions, until <paramref name="limit"/> are running or twice as many have begun.</summary>
    public void BeginMore(Ring ring, int limit, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        var running = Running;
        foreach (var partition in ring.Partitions)
        {
            if (running >= limit || _begun.Count >= 2 * limit)
                return;
            if (ring.PhaseOf(partition) != MovePhase.Waiting || _begun.ContainsKey(partition))
                continue;
            var preparation = PreparationOf(ring, partition);
            _begun.Add(partition, preparation);
            Ask(ring, preparation, isLive, effects);
            if (preparation.Unanswered.Count > 0)
                running++;
        }
    }

    /// <summary>Repeats the requests that have no reply.</summary>
    public void Repeat(Ring ring, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        foreach (var preparation in _begun.Values)
            Ask(ring, preparation, isLive, effects);
    }

    /// <summary>A primary that stays takes no image, which would replace the writes that only it has.</summary>
    private static Preparation PreparationOf(Ring ring, PartitionId partition)
    {
        var move = PartitionMove.Of(ring, partition)!;
        var fills = move.Fills.Where(fill => !move.Old.Contains(fill.Receiver));
        return new Preparation(move, ring.ImageEpochOf(partition), [.. fills]);
    }

    /// <summary>Any old primary can supply the image. The fill's sources come first, because they differ least from it.</summary>
    private static void Ask(Ring ring, Preparation preparation, Func<NodeId, bool> isLive, List<MoveEffect> effects)
    {
        var move = preparation.Move;
        foreach (var fill in preparation.Unanswered)
        {
            var sources = fill.Sources.Union(move.Old).Where(node => isLive(node) && !ring.IsLost(node));
            effects.Add(new MoveEffect.AskImage(fill.Receiver, move.Partition, preparation.Epoch, [.. sources]));
        }
    }

    private sealed record Preparation(PartitionMove Move, RingEpoch Epoch, List<ReplicaFill> Unanswered);
}
