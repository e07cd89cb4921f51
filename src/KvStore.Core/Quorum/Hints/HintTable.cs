using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Hints;

/// <summary>
/// The index of one node's hints: the keys that it keeps for unreachable primaries (Dynamo, section 4.6). It enforces the limits
/// and schedules delivery. The states themselves are stored in the replicas.
/// <para>Owned by the hint actor; not thread-safe. Rebuilt from disk at startup.</para>
/// <para>Invariants: (1) there is one hint per primary and key; (2) a hint is removed only when its target has stored the state
/// durably, except that an uncounted hint is dropped at the size limit or, unless its copy is counted, at the end of the window,
/// which marks the partition dirty for the primary; (3) a counted copy is never discarded: if its primary does not return in
/// time, it is delivered to two other primaries, which acknowledge the intended recipient; (4) a copy is dropped only with the
/// last hint for its key; (5) memory, bytes and deliveries in flight are bounded; (6) generations are unique, so a late reply
/// cannot remove a newer hint.
/// <c>HintTableSpec</c> and the protocol simulator check what cannot be asserted here: (2), (5) and (6).</para>
/// </summary>
/// <param name="options">The limits.</param>
/// <param name="firstGeneration">Must exceed every generation of an earlier table in this process whose replies may still
/// arrive.</param>
internal sealed class HintTable(HintOptions options, ulong firstGeneration = 0)
{
    /// <summary>The hints for a primary that is merely slow are delivered sooner.</summary>
    private static readonly TimeSpan BacklogAge = TimeSpan.FromSeconds(2);

    /// <summary>How long a call of <see cref="Vacate"/> lasts.</summary>
    private static readonly TimeSpan VacatesFor = TimeSpan.FromSeconds(2);

    /// <summary>The partitions that are being vacated, and until when.</summary>
    private readonly Dictionary<PartitionId, TimeSpan> _vacating = [];

    private readonly SortedDictionary<NodeId, HintQueue> _byPrimary = [];
    private readonly Dictionary<HintId, LinkedListNode<HintEntry>> _entries = [];
    private readonly Dictionary<BucketKey, (int Hints, bool Counted)> _copies = [];
    private readonly int[] _countByPartition = new int[PartitionId.MaxCount];
    private readonly HashSet<NodeId> _quotaRequested = [];
    private readonly HintWindows _windows = new(options);

    /// <summary>The quotas of distant targets that have arrived during their previous round.</summary>
    private readonly SortedDictionary<NodeId, (int Hints, long Bytes)> _granted = [];

    private ulong _lastGeneration = firstGeneration;

    /// <summary>The distances to the targets, with which their windows grow.</summary>
    public Distances Distances { get => _windows.Distances; set => _windows.Distances = value; }

    public int Count => _entries.Count;

    /// <summary>The total size of the hinted states.</summary>
    public long Bytes { get; private set; }

    public IEnumerable<(NodeId Primary, int Hints)> ByPrimary => _byPrimary.Select(entry => (entry.Key, entry.Value.Count));

    /// <summary>Returns the primaries whose oldest hint has outlasted an attempt to deliver it.</summary>
    public IEnumerable<NodeId> Backlogged(TimeSpan now) =>
        _byPrimary.Where(entry => now - entry.Value.Oldest.Since >= BacklogAge).Select(entry => entry.Key);

    /// <summary>
    /// Adds or updates a hint. Returns false if the table is full. A counted copy must then not be acknowledged. For an uncounted
    /// one, the partition is marked dirty and the write does not fail.
    /// </summary>
    /// <param name="id">The primary and the key.</param>
    /// <param name="bytes">The size of the state.</param>
    /// <param name="counts">Whether a quorum counts this copy: true for a fallback's copy, false for a coordinator's own
    /// hint.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="effects">Receives the effects.</param>
    public bool TryKeep(HintId id, int bytes, bool counts, TimeSpan now, List<HintEffect> effects)
    {
        if (_entries.TryGetValue(id, out var known))
        {
            Bytes += bytes - known.Value.Bytes;
            known.Value.Bytes = bytes;

            // A quorum has counted the copy, and an uncounted write joins its hint. The hint must not become one that expires.
            known.Value.Counts |= counts;
            _copies[id.Key] = (_copies[id.Key].Hints, _copies[id.Key].Counted || counts);

            // A delivery has read the previous state. Its reply would remove the hint, and this write would not be delivered.
            known.Value.Generation = ++_lastGeneration;
            return true;
        }

        var isFull = _entries.Count >= options.MaxHints || Bytes + bytes > options.MaxBytes;

        // A fallback's dirty mark would repair nothing. Its counted copies are limited, and each has one hint for each primary.
        var joinsCountedCopy = !counts && _copies.GetValueOrDefault(id.Key).Counted;
        if (isFull && !joinsCountedCopy)
        {
            // The write succeeds without the primary and without a hint. Unless the partition is marked, the primary would lack
            // it until the next periodic exchange.
            if (!counts)
                effects.Add(new HintEffect.MarkDirty(id.Primary, id.Partition));
            return false;
        }

        Insert(new HintEntry(id, now, counts) { Bytes = bytes });
        return true;
    }

    /// <summary>
    /// Records that a counted copy is now stored. Earlier deliveries read an older state, so they must not remove the hint. If
    /// one already has, the hint is added again regardless of the limits.
    /// </summary>
    /// <returns>True if the hint was added again, in which case the caller must persist it.</returns>
    public bool OnStored(HintId id, int bytes, TimeSpan now)
    {
        if (_entries.TryGetValue(id, out var known))
        {
            // The hint is recorded, a delivery reads the key, and only then is the copy stored. That delivery lacks the write.
            known.Value.Generation = ++_lastGeneration;
            return false;
        }

        // Such a delivery has already removed the hint. The copy is being acknowledged, so it is too late to refuse it, and
        // without a hint it would be deleted as a leftover.
        Insert(new HintEntry(id, now, counts: true) { Bytes = bytes });
        return true;
    }

    /// <summary>Returns one hint for each undelivered copy in these buckets that a quorum has counted.</summary>
    public IEnumerable<HintId> CountedCopiesIn(IReadOnlyCollection<BucketName> buckets) =>
        _entries.Keys.Where(id => buckets.Contains(id.Key.Bucket) && _copies[id.Key].Counted).DistinctBy(id => id.Key);

    public int CountIn(PartitionId partition) => _countByPartition[partition.Value];

    /// <summary>
    /// Clears a partition for an image, which will replace its copies. For a short time, the hints for lost members go to the
    /// other primaries without waiting for the window, and the caller must accept no new copy.
    /// </summary>
    public void Vacate(PartitionId partition, TimeSpan now) => _vacating[partition] = now + VacatesFor;

    public bool IsVacating(PartitionId partition) => _vacating.Count > 0 && _vacating.ContainsKey(partition);

    /// <summary>Whether any hint exists for the key.</summary>
    public bool IsKept(BucketKey key) => _copies.ContainsKey(key);

    /// <summary>
    /// Adds a hint that was read from disk at startup, dated <paramref name="since"/>. The hint may already be present, because a
    /// copy that an earlier table of this process accepted may have been stored in the meantime.
    /// </summary>
    public void Recover(HintId id, int bytes, bool counts, TimeSpan since)
    {
        if (!_entries.ContainsKey(id))
            Insert(new HintEntry(id, since, counts) { Bytes = bytes });
    }

    /// <summary>
    /// Expires hints that are older than the window, and requests quotas from reachable targets within the in-flight limit. Call
    /// once per second.
    /// </summary>
    public void OnTick(TimeSpan now, Ring ring, Func<NodeId, bool> isReachable, List<HintEffect> effects)
    {
        Expire(now, effects);
        foreach (var (partition, _) in _vacating.Where(entry => entry.Value <= now).ToList())
            _vacating.Remove(partition);
        foreach (var (target, quota) in _granted.ToList())
            OnGranted(target, quota.Hints, quota.Bytes, ring, isReachable, effects);

        // There is no room for any quota, so the search for deliverable hints would be wasted.
        if (_windows.IsFull)
            return;
        foreach (var (target, hints) in Deliverable(ring, isReachable))
            RequestQuota(target, hints, effects);
    }

    /// <summary>
    /// Delivers hints within a granted quota; an empty quota means retry later. A hint that exceeds the remaining bytes is
    /// skipped, and comes first in the next request.
    /// </summary>
    public void OnGranted(
        NodeId target, int hints, long bytes, Ring ring, Func<NodeId, bool> isReachable, List<HintEffect> effects)
    {
        if (_windows.IsBusy(target) && _quotaRequested.Contains(target))
        {
            _granted[target] = (hints, bytes);
            return;
        }
        _granted.Remove(target);
        var wasRequested = _quotaRequested.Remove(target);
        if (!wasRequested)
            return;

        // The ring may have changed since the request, so the targets are chosen again. The node that grants may be no primary
        // any more.
        if (!Deliverable(ring, isReachable).TryGetValue(target, out var waiting))
            return;

        var sent = 0;
        var room = _windows.RoomFor(target);
        foreach (var hint in waiting.Take(hints))
        {
            if (sent == room)
                break;
            if (bytes < hint.Bytes)
                continue;
            bytes -= hint.Bytes;
            sent++;
            Send(hint, target, ring, effects);
        }

        // The next quota travels together with this round, which saves a round trip.
        if (sent > 0 && _windows.IsDistant(target) && Deliverable(ring, isReachable).TryGetValue(target, out var next))
            RequestQuota(target, next, effects);
    }

    /// <summary>Records that the target has durably stored this generation and knows the intended primary.</summary>
    public void OnDelivered(HintId id, ulong generation, List<HintEffect> effects)
    {
        if (!_entries.TryGetValue(id, out var node))
            return;
        var hint = node.Value;
        if (hint.IsFirstOfTwo && !hint.InFlightTo.IsNone)
            hint.FirstOfTwo = (hint.InFlightTo, generation);
        EndDelivery(hint);

        // The key was written after this delivery had read it, or the reply belongs to an earlier hint for the key. Either way,
        // the target lacks a write that the hint covers.
        if (hint.Generation != generation)
            return;

        // The target may have the write's other copy, or share a site with it. If this one were dropped now, the loss of that
        // node or site would lose the write.
        if (hint.IsFirstOfTwo)
            return;
        End(hint, effects);
    }

    /// <summary>Records that a delivery failed or timed out. It will be retried.</summary>
    public void OnUndelivered(HintId id)
    {
        if (_entries.TryGetValue(id, out var node))
            EndDelivery(node.Value);
    }

    /// <summary>Records that a quota request timed out.</summary>
    public void OnUnanswered(NodeId target) => _quotaRequested.Remove(target);

    private void RequestQuota(NodeId target, List<HintEntry> hints, List<HintEffect> effects)
    {
        var count = Math.Min(_windows.RoomFor(target), hints.Count);
        if (count == 0)
            return;
        var isOnlyRequest = _quotaRequested.Add(target);
        if (!isOnlyRequest)
            return;

        // The request names the size of the oldest hint. Otherwise each grant could be smaller, and that hint would never go.
        effects.Add(new HintEffect.RequestQuota(target, count, hints.Take(count).Sum(hint => (long)hint.Bytes), hints[0].Bytes));
    }

    private void Send(HintEntry hint, NodeId target, Ring ring, List<HintEffect> effects)
    {
        Invariant.Check(hint.InFlightTo.IsNone, "a hint has at most one delivery in flight");
        hint.InFlightTo = target;
        _windows.OnSent(target);

        // The intended primary will never get this hint. Unless the target is told to compare with it, that primary would lack
        // the write until the next periodic exchange.
        var isOnBehalf = target != hint.Id.Primary;

        // The target may have the write's only other copy, or be in its site.
        hint.IsFirstOfTwo = isOnBehalf && hint.Counts && GoesToTwo(hint, ring) && !hint.HasFirstOfTwo(ring);
        effects.Add(new HintEffect.Deliver(target, hint.Id, hint.Generation, isOnBehalf));
    }

    /// <summary>
    /// Returns a bounded number of deliverable hints for each target, oldest first. The target is the intended node if it is
    /// reachable and still a primary. If the hint is overdue or its node is no longer a primary, the target is the first
    /// reachable primary. A counted copy then also goes to a second one, which is in another site if the ring has sites.
    /// </summary>
    private SortedDictionary<NodeId, List<HintEntry>> Deliverable(Ring ring, Func<NodeId, bool> isReachable)
    {
        var found = new SortedDictionary<NodeId, List<HintEntry>>();
        foreach (var (primary, hints) in _byPrimary)
        {
            var taken = 0;
            var bytes = 0L;
            var waitsForPrimary = !isReachable(primary) && !hints.Oldest.IsOverdue;
            foreach (var hint in hints.In(partition => !waitsForPrimary || !IsStillTarget(primary, partition, ring)))
            {
                // A second delivery would take a second place in the window, and only one of them would be released.
                if (!hint.InFlightTo.IsNone)
                    continue;
                var target = TargetOf(hint, ring, isReachable);
                if (target.IsNone)
                    continue;
                taken++;
                bytes += hint.Bytes;
                if (!_windows.Fits(target, taken, bytes))
                    break;
                if (!found.TryGetValue(target, out var list))
                {
                    list = [];
                    found.Add(target, list);
                }
                list.Add(hint);
            }
        }

        return found;
    }

    /// <summary>Whether a partition's hints for a node are still meant for that node.</summary>
    private bool IsStillTarget(NodeId primary, PartitionId partition, Ring ring) =>
        ring.PreferenceList(partition, ring.Replicas).IsPrimary(primary) && !IsInTheWayOfImage(primary, partition, ring);

    private bool IsInTheWayOfImage(NodeId primary, PartitionId partition, Ring ring) =>
        IsVacating(partition) && ring.IsLost(primary);

    /// <summary>A counted copy that does not go to its own primary goes to two others, if the partition has two.</summary>
    private static bool GoesToTwo(HintEntry hint, Ring ring) =>
        ring.PreferenceList(hint.Id.Partition, ring.Replicas).AllPrimaries.Length > 1;

    private NodeId TargetOf(HintEntry hint, Ring ring, Func<NodeId, bool> isReachable)
    {
        var list = ring.PreferenceList(hint.Id.Partition, ring.Replicas);
        var isPrimary = IsStillTarget(hint.Id.Primary, hint.Id.Partition, ring);
        if (hint.Counts && list.IsMoving)
        {
            // A departing primary has handed its data over, takes the copy, and is deleted with it. Or a new primary takes the
            // copy on behalf of an old one, and the change is canceled. Either way, the write loses a copy of its quorum.
            var isForNewPrimary = list.NewPrimaries.Contains(hint.Id.Primary);
            if (!isForNewPrimary || !isReachable(hint.Id.Primary))
                return NodeId.None;
        }

        if (isPrimary && isReachable(hint.Id.Primary))
            return hint.Id.Primary;

        // Deliveries to other primaries would leave this one without the write until an exchange, so the hint waits for it as
        // long as the window allows.
        if (isPrimary && !hint.IsOverdue)
            return NodeId.None;

        var isSecond = GoesToTwo(hint, ring) && hint.HasFirstOfTwo(ring);
        foreach (var node in list.AllPrimaries)
        {
            // A lost member may be running again, but no move reads its copy, so the write would leave the ring with it.
            if (ring.IsLost(node))
                continue;
            if (!isReachable(node))
                continue;

            // Both deliveries would go to one node or one site, and this node's copy would then be dropped.
            var isApart = ring.HasSites ? list.AreApart(node, hint.FirstOfTwo.Node) : node != hint.FirstOfTwo.Node;
            if (isSecond && !isApart)
                continue;
            return node;
        }

        return NodeId.None;
    }

    private void Expire(TimeSpan now, List<HintEffect> effects)
    {
        var ended = new List<HintEntry>();
        foreach (var (_, hints) in _byPrimary)
        {
            foreach (var hint in hints.In(static _ => true))
            {
                if (now - hint.Since < options.Window)
                    break;

                // A fallback takes part in no exchange, so its own mark repairs nothing. It passes the hint to a primary instead.
                var isOnFallback = _copies[hint.Id.Key].Counted;

                // Two fallbacks acknowledge a write, and its primaries stay away for longer than the window. If counted hints
                // expired, both copies would be deleted.
                var isDropped = !hint.Counts && !isOnFallback && hint.InFlightTo.IsNone;

                // A hint is in flight when it becomes overdue, and the exchange for that mark completes. The hint then gains a
                // write, so dropping it must mark the partition again.
                if (!hint.IsOverdue || isDropped)
                    Dirty(hint, effects);
                hint.IsOverdue = true;
                if (isDropped)
                    ended.Add(hint);
            }
        }

        foreach (var hint in ended)
        {
            Invariant.Check(!hint.Counts, "a counted hint never expires");
            End(hint, effects);
        }
    }

    private static void Dirty(HintEntry hint, List<HintEffect> effects) =>
        effects.Add(new HintEffect.MarkDirty(hint.Id.Primary, hint.Id.Partition));

    private void Insert(HintEntry hint)
    {
        hint.Generation = ++_lastGeneration;
        if (!_byPrimary.TryGetValue(hint.Id.Primary, out var hints))
        {
            hints = new HintQueue();
            _byPrimary.Add(hint.Id.Primary, hints);
        }

        var isNew = _entries.TryAdd(hint.Id, hints.Add(hint));
        Invariant.Check(isNew, "there is one hint for each primary and key");
        var (others, counted) = _copies.GetValueOrDefault(hint.Id.Key);
        _copies[hint.Id.Key] = (others + 1, counted || hint.Counts);
        _countByPartition[hint.Id.Partition.Value]++;
        Bytes += hint.Bytes;
    }

    private void EndDelivery(HintEntry hint)
    {
        if (hint.InFlightTo.IsNone)
            return;
        _windows.OnEnded(hint.InFlightTo);
        hint.InFlightTo = NodeId.None;
    }

    private void End(HintEntry hint, List<HintEffect> effects)
    {
        EndDelivery(hint);
        Bytes -= hint.Bytes;
        _countByPartition[hint.Id.Partition.Value]--;
        _entries.Remove(hint.Id, out var node);
        var hints = _byPrimary[hint.Id.Primary];
        hints.Remove(node!);
        if (hints.Count == 0)
            _byPrimary.Remove(hint.Id.Primary);
        var dropsCopy = ReleaseCopy(hint.Id.Key);
        Invariant.Check(_copies.Count <= _entries.Count, "a copy is released with the last hint for its key");
        effects.Add(new HintEffect.Remove(hint.Id, dropsCopy));
    }

    /// <summary>
    /// Releases one hint's reference to a copy. Returns true if the copy may be dropped: this was the last hint, and the copy was
    /// stored for a quorum.
    /// </summary>
    private bool ReleaseCopy(BucketKey key)
    {
        var (hints, counted) = _copies[key];

        // One copy is kept for primaries A and B, and A returns first. If its delivery dropped the copy, the delivery to B would
        // find nothing, and count as done.
        if (hints > 1)
        {
            _copies[key] = (hints - 1, counted);
            return false;
        }

        _copies.Remove(key);
        return counted;
    }
}
