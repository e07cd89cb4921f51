using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Transactions;

namespace KvStore.Core.Replication;

/// <summary>
/// What a replica knows about its partition as a whole: its role, fence and incarnation, the events that it has seen, and whether
/// it is complete. Every change to <see cref="ReplicaMeta"/> is made here. Owned by one <see cref="Replica"/>; not thread-safe.
/// <para>Invariants: (1) a replica that drops or loses data that others still hold ends its incarnation and clears its origins;
/// (2) after a loss, only exchanges with all other primaries make it complete again, unless it is the only primary of a
/// recovered ring.</para>
/// </summary>
internal sealed class ReplicaState(ReplicaMeta stored, HashTree tree, ReplicaOptions options, ReplyBudget replies)
{
    private readonly HashSet<NodeId> _exchangedWith = [];
    private readonly HashSet<BucketKey> _damaged = [];
    private readonly HashSet<BucketKey> _lostSinceBatch = [];
    private bool _hasDiscardedData;

    public ReplicaMeta Meta { get; private set; } = stored;

    public ReplicaFence Fence { get; } = new(stored.Fence);

    public TermFence Terms { get; } = new(stored.Term);

    public ReplicaIncarnation Incarnation { get; } = new(options.LeaseBlock);

    public ReplicaTree Tree { get; } = new(tree, options.MaxTreeDepth);

    public ReplyCache Replies { get; } = new(replies);

    public HeldParts Reserved { get; } = new();

    public ReplicaRole Role => Meta.Role;

    /// <summary>Like <see cref="Origins"/>, it stops below the reserved dots, which no key has yet.</summary>
    public SeenEvents Seen => Reserved.IsEmpty
        ? new(Meta.Watermarks, Incarnation.LastDot)
        : new(Reserved.Limit(Meta.Watermarks), Reserved.Limit(Incarnation.LastDot));

    public VersionVector Origins => Reserved.Limit(Incarnation.Origins(Meta.Origins));

    /// <summary>
    /// Returns the records that reserve a key. A fallback does not learn when a reservation ends, so it has none.
    /// </summary>
    public ImmutableArray<BucketKey> ReservationsOf(BucketKey key) => Role == ReplicaRole.Primary ? Reserved.MarksOf(key) : [];

    public ReadReply ReplyTo(BucketKey key, SiblingSet held) =>
        ReservationsOf(key) is { IsEmpty: false } records ? Meta.ReplyTo(held) with { ReservedBy = records } : Meta.ReplyTo(held);

    public void Start(bool stoppedCleanly, List<ReplicaEffect> effects)
    {
        if (Meta.Tenure is { } current && Incarnation.Current is null && stoppedCleanly)
            Incarnation.Begin(current, Meta.LeaseEnd + 1, Meta.LeaseEnd);
        if (Incarnation.Current is null)
            Incarnation.RequestNew(effects);
        Incarnation.Extend(effects);
        Tree.Start(Role, effects);
    }

    public void Save(List<ReplicaEffect> effects) => effects.Add(new ReplicaEffect.SaveMeta(Meta));

    /// <summary>Whether this replica allows reaping a state: it is deleted or expired, and below the watermarks.</summary>
    public bool CanReap(SiblingSet set, ReplicaTime time) =>
        Meta.IsCompletePrimary && set.IsDeadAt(time.WallMilliseconds) && Seen.Covers(set.Context);

    public void OnIncarnationBegun(Incarnation incarnation, ulong leaseEnd)
    {
        Incarnation.Begin(incarnation, 1, leaseEnd);
        Meta = Meta with { Tenure = incarnation, LeaseEnd = leaseEnd };
    }

    /// <summary>A lease's new end is durable.</summary>
    public void OnLeaseExtended(Incarnation incarnation, ulong end)
    {
        if (Incarnation.OnExtended(incarnation, end))
            Meta = Meta with { LeaseEnd = end };
    }

    /// <summary>Reports the highest stored counter of an earlier local incarnation, after an unclean stop.</summary>
    /// <remarks>Storage recovers a prefix of its log, so all lower counters are here unless data was dropped since.</remarks>
    public void OnRecovered(Incarnation earlier, ulong counter, List<ReplicaEffect> effects)
    {
        if (!_hasDiscardedData)
            AdoptOrigins(VersionVector.Of(new Dot(earlier, counter)), effects);
    }

    /// <summary>Records that all remaining writes of these incarnations, up to these counters, were delivered here.</summary>
    public void AdoptOrigins(VersionVector origins, List<ReplicaEffect> effects)
    {
        Meta = Meta with { Origins = Meta.Origins.Join(origins), Watermarks = Meta.Watermarks.Join(origins) };
        Save(effects);
    }

    /// <summary>Raises the watermarks after an exchange, without saving. Returns whether it made the replica complete.</summary>
    public bool RecordExchange(NodeId peer, SeenClaim byPeer, IEnumerable<NodeId> otherPrimaries)
    {
        Meta = Meta with { Watermarks = Meta.Watermarks.Join(byPeer.Origins) };
        if (Meta.IsWhole)
            return false;
        _exchangedWith.Add(peer);
        var complete = otherPrimaries.All(_exchangedWith.Contains);
        Meta = Meta with
        {
            IsWhole = complete,
            MustCompare = Meta.MustCompare && !complete,
            Watermarks = Meta.Watermarks.Join(byPeer.Watermarks),
        };
        return complete;
    }

    /// <summary>
    /// Raises the fence, so that older epochs are refused. Replies with Fenced once the fence is durable and the in-flight calls
    /// of older epochs are answered. In a new ring generation, a primary is incomplete until it has compared with the other
    /// primaries, if any: it may not have been a primary in epochs that it never learned of.
    /// </summary>
    public void OnFence(CallId call, RingEpoch epoch, ReplicaRole role, bool isOnlyPrimary, List<ReplicaEffect> effects)
    {
        var before = Fence.Epoch;
        if (Fence.Raise(call, epoch))
        {
            Meta = Meta with { Fence = epoch };
            var isRecovered = !before.IsNone && epoch.Generation > before.Generation;
            BecomeRole(role, isRecovered && !isOnlyPrimary, effects);
            if (isRecovered && isOnlyPrimary && !Meta.IsWhole)
            {
                // No other copy is left, so whatever is stored here is all there is.
                Meta = Meta with { IsWhole = true, MustCompare = false };
                Save(effects);
            }

            effects.Add(new ReplicaEffect.SaveFence(epoch));
        }

        Fence.Confirm(effects);
    }

    /// <summary>
    /// Called when the replica has everything that the sources of its fill had. Unless it has lost data, it is now complete.
    /// </summary>
    /// <param name="fillSuffices">See <see cref="PartitionRoles.FillSuffices"/>.</param>
    /// <param name="effects">Receives the effects.</param>
    /// <returns>Whether the ring may advance. If not, the caller retries: only an exchange restores lost data, and the departing
    /// node may be the last one that has it.</returns>
    public bool OnFilled(bool fillSuffices, List<ReplicaEffect> effects)
    {
        if (Meta.IsWhole || Meta.MustCompare || !fillSuffices)
            return Meta.IsWhole;
        Meta = Meta with { IsWhole = true };
        Save(effects);
        return true;
    }

    /// <summary>Promises a term, unless a higher one is promised already.</summary>
    public void Promise(Term term, List<ReplicaEffect> effects)
    {
        if (!Terms.Raise(term))
            return;
        Replies.OnNewTerm(term);
        Meta = Meta with { Term = term };
        effects.Add(new ReplicaEffect.SaveTerm(term));
    }

    /// <summary>
    /// Called when a proposal is discarded although another primary may have it. As after a crash, the incarnation has a gap and
    /// must end, and the replica can no longer rule out that the commands took effect.
    /// </summary>
    public void OnProposalLost(Proposal proposal, TimeSpan now, List<ReplicaEffect> effects)
    {
        Replies.MarkIncomplete(now);
        _lostSinceBatch.Add(proposal.Key.Key);
        _lostSinceBatch.UnionWith(proposal.Key.StoredWith.Select(static key => key.Key));
        if (Incarnation.Current is null || Incarnation.Current != proposal.Incarnation)
            return;
        AdoptOrigins(Incarnation.Origins(Meta.Origins), effects);
        EndIncarnation(effects);
    }

    /// <summary>A fallback has dropped a delivered copy.</summary>
    public void OnDropped(List<ReplicaEffect> effects)
    {
        _hasDiscardedData = true;
        Meta = Meta with { Origins = VersionVector.Empty };
        EndIncarnation(effects);
    }

    /// <summary>
    /// The incarnation and watermarks stay: the deleted writes are gone everywhere, or are refused by their epoch. A new
    /// incarnation would lengthen the clocks and counters of all other buckets with each flush.
    /// </summary>
    public void OnBucketsGone() => _hasDiscardedData = true;

    public void OnStorageLost(ReplicaMeta reloaded, List<ReplicaEffect> effects)
    {
        Replies.Clear();
        _exchangedWith.Clear();
        Meta = reloaded with { Term = Terms.Promised };
        Tree.Rebuild(Role, effects);
        EndIncarnation(effects);
        Fence.Confirm(effects);
    }

    /// <summary>
    /// Handles a key that a read, scan or scrub found unreadable; once per key until it is rewritten. Ends the incarnation,
    /// clears the watermarks and rebuilds the tree. The replica is incomplete until it has compared with every other primary.
    /// </summary>
    public void OnDamageFound(BucketKey key, List<ReplicaEffect> effects)
    {
        if (!_damaged.Add(key))
            return;
        effects.Add(new ReplicaEffect.Damaged(key));
        // A cached reply implies that its change is stored here.
        Replies.Clear();
        Reserved.ForgetEnds();
        _lostSinceBatch.Add(key);
        EndIncarnation(effects);
        _exchangedWith.Clear();
        _hasDiscardedData = true;
        Meta = Meta with { IsWhole = false, MustCompare = true, Watermarks = VersionVector.Empty, Origins = VersionVector.Empty };
        Save(effects);
        Tree.Rebuild(Role, effects);
    }

    public bool IsDamaged(BucketKey key) => _damaged.Count > 0 && _damaged.Contains(key);

    /// <summary>Records that a key is being rewritten, and returns whether its record was unreadable.</summary>
    public bool ClearDamage(BucketKey key) => _damaged.Count > 0 && _damaged.Remove(key);

    /// <summary>Forgets all damage, and returns the keys that were still unreadable.</summary>
    public BucketKey[] ClearAllDamage()
    {
        BucketKey[] keys = [.. _damaged];
        _damaged.Clear();
        _lostSinceBatch.Clear();
        return keys;
    }

    /// <summary>Records that a batch uses a key, and returns whether the key was found damaged since its last batch.</summary>
    public bool ClearLossSinceBatch(BucketKey key) => _lostSinceBatch.Remove(key);

    /// <summary>
    /// Changes the role. A fallback that becomes a primary must be filled first, whatever copies it holds. A former primary drops
    /// its watermarks and origins. Replacing the tree ends the exchanges that began in the old role.
    /// </summary>
    private void BecomeRole(ReplicaRole role, bool isRecovered, List<ReplicaEffect> effects)
    {
        if (isRecovered)
            Meta = Meta with { IsWhole = false, MustCompare = true };
        if (isRecovered || role != Role)
            _exchangedWith.Clear();
        if (role == Role)
            return;
        Reserved.ForgetEnds();
        // A log forgets a commit without asking former primaries, so the results of the reserved dots may never arrive.
        if (!Reserved.IsEmpty)
            EndIncarnation(effects);
        _hasDiscardedData = true;
        Meta = Meta with
        {
            Role = role, IsWhole = false, MustCompare = false, Watermarks = VersionVector.Empty, Origins = VersionVector.Empty,
        };
        Save(effects);
        Tree.Rebuild(Role, effects);
    }

    /// <summary>Ends the incarnation. The next one is requested when a write needs it.</summary>
    public void EndIncarnation(List<ReplicaEffect> effects)
    {
        if (Incarnation.Current is null)
            return;
        Incarnation.End();
        Meta = Meta with { Tenure = null, LeaseEnd = 0 };
        Save(effects);
    }
}
