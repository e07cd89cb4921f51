using KvStore.Client;
using KvStore.Client.Journals;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.RollingUpgrade;
using KvStore.Core.SortedRows;

namespace KvStore.Persistence.Storage;

/// <summary>A journal whose layout is known, and the operations on the events of its persistence ids. Thread-safe.</summary>
internal sealed class OpenJournal
{
    private const int MaxClaims = 3;

    /// <summary>Shorter than the time after which a cluster moves an unresponsive node's actors.</summary>
    private static readonly TimeSpan ReclaimWithin = TimeSpan.FromSeconds(1);

    private readonly RingEpoch _bucketEpoch;
    private readonly SliceQueue[] _queues;

    public OpenJournal(JournalStore store, JournalLayout layout, ClusterId cluster, RingEpoch bucketEpoch)
    {
        Identity = new JournalIdentity($"{cluster}", $"{bucketEpoch}");
        Store = store;
        Layout = layout;
        _bucketEpoch = bucketEpoch;
        Reader = new JournalReader(store.Bucket, layout, request => Send(request));
        var waves = new AppendWaves(store.Client.Timers);
        _queues = [.. Enumerable.Range(0, layout.Slices).Select(slice => new SliceQueue(this, Slice(slice), waves))];
    }

    public JournalStore Store { get; }

    public KvClient Client => Store.Client;

    public JournalLayout Layout { get; }

    public JournalIdentity Identity { get; }

    public JournalReader Reader { get; }

    public BucketKey Slice(int number) => Reader.Slice(number);

    public BucketKey SliceOf(Key id) => Reader.SliceOf(id);

    /// <summary>Returns the reply to a request, which is repeated while the cluster does not answer.</summary>
    /// <exception cref="KvException">There was none by the deadline, which is by default the timeout from now.</exception>
    public async Task<ReadOnlyMemory<byte>> Send(SortedRequest request, TimeSpan? deadline = null)
    {
        var until = deadline ?? Client.Now + Store.Timeout;
        var mayBeApplied = false;
        request = request with { BucketEpoch = _bucketEpoch };
        while (true)
        {
            var outcome = await Client.Send(request, CancellationToken.None);
            if (outcome.Status == WriteStatus.Done) return outcome.Raw;
            mayBeApplied |= outcome.Status == WriteStatus.Unknown;
            if (outcome.IsRefused) Store.Forget(this);
            if (outcome.IsRefused || Client.Now >= until)
                throw ResultExtensions.Failure(
                    mayBeApplied ? WriteStatus.Unknown : WriteStatus.NotDone,
                    $"A request to the journal in bucket '{Store.Bucket}' failed"
                    + (mayBeApplied ? ", but may have been applied" : "")
                    + $". Its last attempt ended with: {outcome.Problem}");
            await Client.Pause(JournalStore.RetryAfter, CancellationToken.None);
        }
    }

    /// <summary>Runs an append or a claim, after all earlier ones for its slice. Returns the highest sequence number.</summary>
    /// <exception cref="KvException">It failed, or its outcome is unknown.</exception>
    public async Task<long> Run(JournalWrite write) => (await Submit(write)).Highest;

    /// <summary>
    /// Makes this source the writer of an id, and returns its highest sequence number. The claim names the next generation of the
    /// head, so that it has no effect if it arrives after a later recovery. A prompt claim that is superseded may have lost to
    /// the delayed claim of an older actor, so it is made again unless the id has new events.
    /// </summary>
    /// <param name="id">The persistence id.</param>
    /// <param name="snapshot">The sequence number of the snapshot that the actor has loaded, or 0.</param>
    public async Task<long> Claim(Key id, long snapshot = 0)
    {
        var began = Client.Now;
        for (var claims = 1; ; claims++)
        {
            var head = await HeadFor(id, snapshot);
            var (outcome, highest) = await Submit(JournalWrite.Claim(id, default, head.Generation + 1));
            // A purge may have come in between.
            if (snapshot > 0 && highest != head.Highest) await HeadFor(id, snapshot);
            var mayBeNewer = highest == head.Highest && Client.Now - began < ReclaimWithin;
            if (outcome == AppendOutcome.Done || !mayBeNewer || claims == MaxClaims) return highest;
        }
    }

    /// <summary>Returns the value of a row; empty if there is none.</summary>
    public async Task<ReadOnlyMemory<byte>> Get(BucketKey partitionKey, byte[] sortKey) =>
        GetRows.ReadReply(await Send(new GetRows(partitionKey, [sortKey])))[0];

    /// <summary>Returns whether a reader that has reached an offset in some journal misses no new event in this one.</summary>
    public async Task<bool> Continues(JournalIdentity origin, long offset)
    {
        if (origin == Identity || offset == 0) return true;

        // A physical restore keeps the epochs, in a cluster with another id.
        var ring = await Client.RequireRing(isFresh: false, CancellationToken.None);
        var isSameBucket = origin.Epoch == Identity.Epoch && origin.IsRelatedTo(ring.Cluster);
        if (isSameBucket && _bucketEpoch < ring.StrongEpochs.Restored) return true;

        // A logical restore makes new offsets begin above the floor. An import sets a floor too, but has events below it.
        var floor = JournalKeys.ReadCounter(await Get(Slice(0), JournalKeys.OffsetFloor));
        var isRestored = floor > ImportedIndexRow.EndOf(Layout.ImportedTo);
        if (!isRestored || offset > floor) return false;

        // A restore by 0.5.0 has not recorded its source. A projection reports a defect instead.
        var source = await Get(Slice(0), JournalKeys.RestoredFrom);
        return source.IsEmpty || source.Span.SequenceEqual(JournalKeys.EncodeOrigin(origin.Cluster, origin.Epoch));
    }

    /// <summary>Returns whether a rewind or a physical restore may have taken this journal's last events away.</summary>
    public async Task<bool> MayHaveLostEvents()
    {
        var ring = await Client.RequireRing(isFresh: true, CancellationToken.None);
        return _bucketEpoch < ring.Rewinds.Epoch || _bucketEpoch < ring.StrongEpochs.Restored;
    }

    /// <summary>Deletes the events up to a sequence number, oldest first.</summary>
    public async Task Delete(Key id, long to)
    {
        var highest = (await Reader.Events(id, from: 1, to: 0, limit: 0)).Highest;
        await DeletePages(
            new DeleteEvents(SliceOf(id), Layout.IndexesAll, id, Math.Clamp(to, 0, highest)) { Fence = await Fence() });
    }

    /// <summary>Repeats a <see cref="DeleteEvents"/> or a <see cref="RemoveSnapshots"/> until it is complete.</summary>
    public async Task DeletePages(FencedRequest request)
    {
        for (var outcome = DeleteOutcome.Partial; outcome != DeleteOutcome.Complete;)
        {
            outcome = DeleteEvents.ReadReply(await Send(request));
            // An earlier page, or an attempt without a reply, may have been applied.
            if (outcome == DeleteOutcome.IndexBehind) throw ResultExtensions.Failure(WriteStatus.Unknown, IndexBehind);
            if (outcome == DeleteOutcome.Fenced)
                throw ResultExtensions.Failure(
                    WriteStatus.Unknown,
                    $"Another actor has recovered persistence id {request.Id}, so this delete was stopped, and may be partial. "
                    + "This actor is stale, and must recover again. Check that only one actor has this id.");
        }
    }

    /// <summary>Returns the fence for all parts and attempts of a snapshot's save; null below cluster version 7.</summary>
    public async Task<WriterFence?> FenceOfSave(Key id)
    {
        if (await Fence() is not { } fence) return null;
        return fence with { Removals = JournalKeys.ReadCounter(await Get(SliceOf(id), JournalKeys.SnapshotRemovals(id))) };
    }

    /// <summary>
    /// Checks a recovery that finds no event right after its snapshot. It has loaded that snapshot before its claim, and in
    /// between the previous actor could still replace the events by a newer snapshot.
    /// </summary>
    /// <exception cref="KvException">The actor would miss events.</exception>
    public async Task RequireNewestSnapshot(Key id, SnapshotLoad load)
    {
        var newest = FindSnapshot.ReadReply(await Send(new FindSnapshot(SliceOf(id), id, load.Criteria)));
        if (newest?.Header.SequenceNr > load.SequenceNr)
            throw new KvException(
                $"Another actor has replaced events of persistence id {id} by a snapshot during this recovery. "
                + "Nothing was changed. Recover the actor again.");
    }

    /// <summary>
    /// Returns a request that deletes the matching snapshots and upload, or null if there are none. It is bounded by those that
    /// exist now, so that a late attempt spares a newer snapshot.
    /// </summary>
    public async Task<RemoveSnapshots?> SnapshotRemoval(Key id, SnapshotCriteria criteria)
    {
        var found = new List<SnapshotHeader>();
        var end = (ulong)criteria.MaxSequenceNr + 1;
        for (var next = (ulong)criteria.MinSequenceNr; next < end;)
        {
            var request = new ReadRange(
                SliceOf(id), JournalKeys.Snapshot(id, next), JournalKeys.Snapshot(id, end), Descending: false, int.MaxValue);
            var page = ReadRange.ReadReply(await Send(request with { Counter = JournalKeys.Upload(id) }));
            if (!page.Counter.IsEmpty) found.Add(SnapshotHeader.Decode(page.Counter));
            found.AddRange(page.Rows.Select(row => SnapshotHeader.Decode(row.Value)));
            if (!page.HasMore) break;
            if (page.Rows.Count > 0) next = (ulong)found[^1].SequenceNr + 1;
        }
        found = found.FindAll(criteria.Matches);
        if (found.Count == 0) return null;
        var number = found.Max(header => header.SequenceNr);
        var time = found.Max(header => header.Timestamp);
        var bounded = criteria with { MaxSequenceNr = number, MaxTimestamp = time };
        return new RemoveSnapshots(SliceOf(id), id, bounded) { Fence = await Fence() };
    }

    private async Task<WriterFence?> Fence()
    {
        var ring = await Client.RequireRing(isFresh: false, CancellationToken.None);
        return Version7.FencesWriters(ring.Level) ? new WriterFence(Store.Source.Id) : null;
    }

    /// <summary>Returns the head that a claim changes. An actor with a purged snapshot would store that state again.</summary>
    private async Task<JournalHead> HeadFor(Key id, long snapshot)
    {
        var (head, tombstone) = await Reader.Heads(id);
        if (snapshot > 0 && snapshot < tombstone.Highest)
            throw new KvException(
                $"Persistence id {id} was purged after its snapshot {snapshot}. Nothing was done. Recover the actor again. "
                + "If another plugin stores its snapshots, delete them there first.");
        return head == default ? tombstone : head;
    }

    private async Task<(AppendOutcome Outcome, long Highest)> Submit(JournalWrite write)
    {
        var (outcome, highest) = await _queues[Layout.SliceOf(write.Id.Span)].Submit(write);
        if (outcome is AppendOutcome.Done or AppendOutcome.Superseded) return (outcome, highest);
        if (outcome == AppendOutcome.Purged)
            throw ResultExtensions.Failure(WriteStatus.NotDone, write.IsClaim
                ? $"Persistence id {write.Id} is being purged. Wait for kv journal purge, or run it again if it was interrupted."
                : $"Persistence id {write.Id} has been purged, and these events are not stored. The actor must recover again.");
        // An earlier attempt without a reply may have been stored before the outcome changed.
        throw ResultExtensions.Failure(WriteStatus.Unknown, outcome == AppendOutcome.IndexBehind
            ? IndexBehind
            : $"Another actor has recovered or written persistence id {write.Id}, which is at sequence number {highest}. "
            + "This actor is stale, and must recover again. Check that only one actor has this id.");
    }

    private string IndexBehind =>
        $"The journal in bucket '{Store.Bucket}' takes no more changes until its indexes have caught up. "
        + "Too many nodes of an index are down or slow: kv status lists them.";
}
