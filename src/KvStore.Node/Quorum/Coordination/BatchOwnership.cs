using System.Collections.Immutable;
using KvStore.Core;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Node.Replication;

namespace KvStore.Node.Coordination;

/// <summary>
/// A <see cref="QuorumBatch"/>'s only reference to its <see cref="CommandBatch"/>, which it lends to the replica and finally
/// hands to the leader. A mutable struct, to save an allocation; not thread-safe.
/// <para>Invariants: (1) while the replica has the batch, nothing that a run changes is read; (2) once the leader has it, only
/// its change is read, which no longer varies; (3) the leader never gets a batch that the replica has.</para>
/// </summary>
internal struct BatchOwnership(CommandBatch batch)
{
    private ReplicaMessages.RunBatch? _lent;
    private bool _isWithLeader;

    public readonly bool IsLent => _lent is not null;

    public readonly Mandate? Mandate => batch.Mandate;

    public readonly BucketDefinition Bucket => batch.Bucket;

    public readonly TimeSpan Deadline => batch.Deadline;

    public readonly bool OnlyReads => batch.OnlyReads;

    public readonly bool MayStoreValue => batch.MayStoreValue;

    public readonly bool IsConditional => batch.IsConditional;

    public readonly ImmutableArray<KeyState> States => Returned.States;

    public readonly ImmutableArray<CachedReply> Answers => Returned.Answers;

    public readonly bool IsVoid => Returned.IsVoid;

    public readonly CommandBatch Owned
    {
        get
        {
            Invariant.Check(!_isWithLeader, "a batch is not used after its leader has got it back");
            return Returned;
        }
    }

    private readonly CommandBatch Returned
    {
        get
        {
            Invariant.Check(!IsLent, "a batch is not used while the replica has it");
            return batch;
        }
    }

    public readonly ConditionalChange ToConditionalChange() => ConditionalChange.Of(Returned);

    /// <summary>A batch can fail while the replica still runs it. Its results are then unknown.</summary>
    public readonly CommandBatch OwnedOrWithoutResults() => IsLent ? batch.WithoutResults() : Owned;

    public ReplicaMessages.RunBatch Lend(RingEpoch epoch, PartitionId partition)
    {
        _lent = new ReplicaMessages.RunBatch(epoch, partition, Returned);
        return _lent;
    }

    /// <summary>Takes the batch back, if this is the replica's first reply.</summary>
    public void OnReplicaReplied()
    {
        _lent?.Take();
        _lent = null;
    }

    public QuorumBatch.Ended HandToLeader(bool isDone, TimeSpan? confirmedAt)
    {
        var ended = new QuorumBatch.Ended(OwnedOrWithoutResults(), isDone, confirmedAt);
        _isWithLeader = !IsLent;
        return ended;
    }
}
