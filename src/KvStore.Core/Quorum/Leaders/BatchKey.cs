using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Routing;
using KvStore.Core.Transactions;

namespace KvStore.Core.Leaders;

/// <summary>One key of a <see cref="CommandBatch"/>, with the states read from other replicas and the commands' result.</summary>
internal sealed class BatchKey(BucketKey name)
{
    /// <summary>Boxed, because it is large and rare.</summary>
    private object? _awaitedPart;

    public BucketKey Name { get; } = name;

    /// <summary>Whether the key must be read from R primaries before the commands run.</summary>
    public bool NeedsQuorumRead { get; set; }

    /// <summary>
    /// The states of other primaries, which the replica merges before the commands run. Small states are already merged into
    /// one. Large collections arrive as digests, without their members, so each primary has its own entry.
    /// </summary>
    public ImmutableArray<SiblingSet> PeerStates { get; set; } = [];

    /// <summary>The replies that those primaries have cached for the batch's retried commands.</summary>
    public List<CachedReply> PeerReplies => field ??= [];

    /// <summary>
    /// The repeated commands that the read of this key has proved to have had no effect. See <see cref="EarlierAttempts"/>.
    /// </summary>
    public ImmutableArray<RequestId> NeverApplied { get; set; } = [];

    /// <summary>The marks of the prepared parts that the primaries reported for the key. Some may have ended.</summary>
    public ImmutableArray<BucketKey> ReservedBy { get; set; } = [];

    /// <summary>Whether it is the record of a prepared part, which does not belong to the batch's bucket.</summary>
    internal bool IsRecord { get; } = TransactionKeys.Contains(name);

    /// <summary>The record of a prepared part that has kept a call from using the key, or null.</summary>
    internal BucketKey? AwaitedPart
    {
        get => (BucketKey?)_awaitedPart;
        set => _awaitedPart = value;
    }

    /// <summary>The clock of the state on which the commands ran.</summary>
    internal VersionVector ReadClock { get; set; } = VersionVector.Empty;

    internal KeyContent Content { get; set; }

    internal bool IsChanged { get; set; }

    /// <summary>Whether it is replicated even if it is unchanged.</summary>
    internal bool NeedsRepair { get; set; }

    /// <summary>Whether a command that may write has run on it.</summary>
    internal bool IsUsedByWrite { get; set; }

    /// <summary>A clock of the key that two sites are known to have.</summary>
    public VersionVector InTwoSites { get; set; } = VersionVector.Empty;

    /// <summary>The stored fields, elements or members (cells) of the key's collection.</summary>
    internal CellMap Cells { get; set; } = CellMap.None;

    /// <summary>Returns the number of bytes to replicate if the key gets this content.</summary>
    internal long BytesOf(in KeyContent content) =>
        Name.Key.Length + (content.Members?.BytesToWriteOn(Cells) ?? content.Bytes.Length) + (content.EarlierToWrite?.Bytes ?? 0);

    /// <summary>Returns the key's conflict policy. A record must not lose to a concurrent tombstone.</summary>
    internal ConflictPolicy PolicyIn(BucketDefinition bucket) => IsRecord ? ConflictPolicy.Siblings : bucket.Conflicts;

    /// <summary>Returns the write for this key; null if no command changed it.</summary>
    internal WriteRequest? Write(ConflictPolicy policy, bool isExpiryProvisional = false) => !IsChanged ? null : new WriteRequest
    {
        Value = Content.Bytes,
        IsDelete = !Content.Exists,
        Mode = WriteMode.Overwrite,
        Policy = policy,
        ExpiresAt = Content.ExpiresAt,
        IsExpiryProvisional = isExpiryProvisional,
        Restored = Content.Restored,
        Earlier = policy == ConflictPolicy.Siblings ? Content.EarlierToWrite : null,
        Members = Content.Members,
        RestoreMark = Content.RestoreMark,
        History = Content.History,
    };

    /// <summary>
    /// Adds those of a primary's cached replies that its last conflict on this key leaves reliable, and returns the witness. If a
    /// reply is left out, the witness vouches for no time, so that the command cannot count as never applied.
    /// </summary>
    public Witness AddPeerReplies(
        Witness primary, ImmutableArray<CachedReply> replies, TimeSpan? conflictAge, IReadOnlyList<BatchCall> calls, TimeSpan now)
    {
        foreach (var reply in replies)
        {
            if (calls.Any(call => call.Request == reply.Request && call.MayBeInConflict(conflictAge, now)))
                primary = primary with { IntactFor = TimeSpan.Zero };
            else
                PeerReplies.Add(reply);
        }
        return primary;
    }
}
