using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>
/// A key with work in progress. At most one read-merge-write runs at a time; calls that arrive meanwhile wait, and are then
/// applied together. Owned by one <see cref="Replica"/>.
/// </summary>
internal sealed class PendingKey(BucketKey key)
{
    public BucketKey Key { get; set; } = key;

    /// <summary>The stored state; null while it is being loaded.</summary>
    public SiblingSet? StoredState { get; set; }

    /// <summary>The state being written; null if there is no write in flight.</summary>
    public SiblingSet? Storing { get; set; }

    public CellFetch? Fetch { get; set; }

    /// <summary>Whether its next store completes a fetch that has staged pages, and so must remove their mark.</summary>
    public bool EndsStaging { get; set; }

    /// <summary>Whether it is not being read, written or fetched.</summary>
    public bool IsFree => StoredState is not null && Storing is null && Fetch is null;

    /// <summary>The other keys of the write in flight.</summary>
    public PendingKey[] StoredWith { get; set; } = [];

    /// <summary>Whether the coordinators have received the write in flight, because it is logged or proposed.</summary>
    public bool IsMintReported { get; set; }

    /// <summary>The calls that the write in flight completes.</summary>
    public List<ReplicaCall> InFlight { get; } = new(capacity: 1);

    /// <summary>The calls that wait for the load or for the write in flight.</summary>
    public List<ReplicaCall> Waiting { get; } = new(capacity: 1);

    /// <summary>Whether the write in flight is kept as a hint.</summary>
    public bool IsHinted
    {
        get
        {
            for (var i = 0; i < InFlight.Count; i++)
            {
                if (InFlight[i].FallbackFor is not null)
                    return true;
            }

            return false;
        }
    }

    /// <summary>Whether this node coordinates one of the calls in flight.</summary>
    public bool HasCoordinatedCall
    {
        get
        {
            for (var i = 0; i < InFlight.Count; i++)
            {
                if (InFlight[i].Kind == CallKind.Coordinate)
                    return true;
            }

            return false;
        }
    }

    /// <summary>The primaries for which the write in flight is kept as a hint.</summary>
    public IReadOnlyList<NodeId> FallbackFor =>
        IsHinted ? [.. InFlight.Select(call => call.FallbackFor).OfType<NodeId>().Distinct()] : [];

    /// <summary>Whether a call may join the calls in flight.</summary>
    public bool CanShareStore(ReplicaCall call)
    {
        if (InFlight.Count == 0 || call.Kind == CallKind.Read)
            return true;
        var first = InFlight[0];
        if (!first.IsProposal && !call.IsProposal)
            return true;

        // A proposal may be discarded, which only plain writes in a term can report for each other.
        var arePlainProposals = first.IsProposal && call.IsProposal && first.Batch is null && call.Batch is null;
        // An unconditional write would get the proposal accepted although the other one's condition has failed.
        return arePlainProposals && first.IsConditionalWrite == call.IsConditionalWrite;
    }

    /// <summary>Whether the state is the one to drop, and no call in flight keeps it for a primary again.</summary>
    public bool MayDrop(SiblingSet held, ReplicaCall drop) =>
        !held.IsEmpty && held.Hash == drop.Hash && !IsHinted;

    /// <summary>Removes and returns the waiting calls that need the stored state. Merges stay.</summary>
    public List<ReplicaCall> TakeAllButMerges()
    {
        var taken = Waiting.FindAll(call => call.Kind != CallKind.Merge);
        Waiting.RemoveAll(call => call.Kind != CallKind.Merge);
        return taken;
    }
}
