using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Node.Counting;
using KvStore.Node.Disk;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// Maintains the key counts of a partition's states. A bucket is counted from its first change or query. The replica reports
/// each change before it sends the change to storage, and passes on every <see cref="CountMessage"/>.
/// <para>Invariants: (1) a count covers what is stored or being stored; (2) a recount starts in a message of its own, so never
/// between a change and its write; (3) the counts saved at shutdown are deleted before the next change is written, so they are
/// correct whenever they exist; (4) a state and its bucket's <see cref="CountRecord"/> are written atomically.</para>
/// </summary>
/// <param name="context">The node's replica context.</param>
/// <param name="partition">The partition whose keys are counted.</param>
/// <param name="slot">The replica's slot.</param>
/// <param name="record">The key under which the counts are saved at shutdown.</param>
/// <param name="write">Writes a record, in order with the replica's other writes.</param>
internal sealed class PartitionCounts(
    ReplicaContext context, PartitionId partition, ReplicaShardView slot, byte[] record, Action<StorageProtocol.DataWrite> write)
{
    /// <summary>The maximum number of queries that wait for a recount. Beyond it, the oldest is rejected.</summary>
    private const int MaxWaiting = 256;

    /// <summary>
    /// The count of each bucket. Null marks a recount that is about to start or has failed, so that further changes do not
    /// request one.
    /// </summary>
    private readonly Dictionary<BucketName, MaintainedCount?> _counts = [];
    private readonly List<CountMessage.Asked> _waiting = [];
    private readonly CountRecords _records = new(partition);

    /// <summary>The count that the last change left equal to its record. Every other event resets it.</summary>
    private MaintainedCount? _settled;
    private bool _isOpen;
    private bool _isSaved;

    /// <summary>The size of the keys and values in the buckets whose counts are stored.</summary>
    public long Bytes => _records.Bytes;

    private long Now => slot.Pass.Time.Now;

    /// <summary>Returns the number of keys in some buckets, as far as they are counted.</summary>
    public long KeysOf(Func<BucketName, bool> isIncluded) =>
        _counts.Where(count => isIncluded(count.Key)).Sum(count => count.Value?.Count.Total.Keys ?? 0);

    /// <summary>
    /// Discards the counts when the replica reopens its storage, because the outcome of its last writes is unknown.
    /// </summary>
    public void OnOpening()
    {
        _settled = null;
        _isOpen = _isSaved = false;
        _counts.Clear();
    }

    /// <param name="saved">The counts that the last shutdown saved.</param>
    /// <param name="records">The records that were written with the states; null if they are unreadable.</param>
    public void OnOpened(byte[]? saved, IEnumerable<(BucketName, CountRecord?)>? records)
    {
        _isOpen = true;
        _isSaved = saved is not null;
        var buckets = context.Ring.Buckets;
        foreach (var kept in MaintainedCountsCodec.Read(saved, buckets).Concat(_records.Load(records ?? [], buckets)))
            _counts[kept.Bucket.Name] = kept;
        if (records is null && DataKeys.TotalsOf(partition) is var (begin, end))
            write(new StorageProtocol.DataWrite(begin, Value: null, end));
        RetryWaiting();
    }

    /// <summary>
    /// Records that a state replaces another. <paramref name="before"/> is null if the old state was unreadable.
    /// </summary>
    /// <returns>The write that must be in the same batch as the state, if any.</returns>
    public StorageProtocol.DataWrite? OnChange(BucketKey name, SiblingSet? before, SiblingSet after)
    {
        if (before is null)
        {
            Invalidate();
            return null;
        }
        if (_settled is { } settled && settled.Bucket.Name == name.Bucket && CountsTheSame(before, after)) return null;
        var kept = Changing(name.Bucket);
        if (kept is { Bucket.Conflicts: var policy })
        {
            var counted = CountedKey.Of(name.Key, after, policy);
            kept.Change(name.Key, CountedKey.Of(name.Key, before, policy), counted, Now);
            if (kept.HasDueIndex == true) kept.HasDueIndex = counted.IsInDueIndex(name, after);
        }
        _settled = kept is { IsComplete: true, HasDueIndex: true } ? kept : null;
        return _records.Update(name.Bucket, kept);
    }

    /// <summary>
    /// Invalidates all counts when keys are damaged or deleted in bulk, because their contribution is unknown. The next query
    /// starts a recount.
    /// </summary>
    public void Invalidate()
    {
        _settled = null;
        DeleteSaved();
        foreach (var bucket in _records.Buckets) WriteRecord(bucket, kept: null);
        foreach (var bucket in _counts.Keys.ToList()) _counts[bucket] = null;
        foreach (var asked in _waiting) Refuse(asked, Refusal.Unreadable);
        _waiting.Clear();
    }

    /// <summary>Removes the counts of buckets that were dropped or emptied, before their keys are deleted.</summary>
    public void Invalidate(GoneBuckets gone)
    {
        _settled = null;
        DeleteSaved();
        foreach (var bucket in _records.Buckets.Union(_counts.Keys).ToList())
        {
            if (!gone.Includes(bucket)) continue;
            _counts.Remove(bucket);
            WriteRecord(bucket, kept: null);
        }
        RetryWaiting();
    }

    /// <summary>Saves the complete counts that have no <see cref="CountRecord"/> for the next start.</summary>
    public void Save()
    {
        _settled = null;
        var complete = _counts.Values.OfType<MaintainedCount>().Where(kept => kept is { IsComplete: true, HasDueIndex: not true })
            .ToList();
        if (complete.Count == 0) return;
        write(new StorageProtocol.DataWrite(record, MaintainedCountsCodec.Write(complete)));
        _isSaved = true;
    }

    public void Handle(CountMessage message)
    {
        _settled = null;
        switch (message)
        {
            case CountMessage.Asked asked:
                OnAsked(asked);
                break;
            case CountMessage.Changed changed when _isOpen && _counts.GetValueOrDefault(changed.Bucket) is null:
                if (context.Ring.Buckets.Find(changed.Bucket) is { } bucket) Recount(bucket);
                break;
            case CountMessage.Recounted done when _counts.GetValueOrDefault(done.For.Bucket.Name) == done.For:
                foreach (var name in done.Unused) StartEmpty(name);
                if (done.For.HasDueIndex == true) done.For.HasDueIndex = done.HasDueIndex;
                OnRecounted(done.For, done.Count);
                break;
        }
    }

    /// <summary>Recognizes the most frequent change: a value replaces one of the same size, and neither expires.</summary>
    private static bool CountsTheSame(SiblingSet before, SiblingSet after) => !before.Cells.IsEmpty
        ? before.Cells.Bytes == after.Cells.Bytes
            && ObjectView.HeadOf(before) is { EndsAt: 0 } && ObjectView.HeadOf(after) is { EndsAt: 0 }
        : before.IsPlain && after.IsPlain && before.Siblings is [{ IsTombstone: false, ExpiresAt: 0 } old]
            && after.Siblings is [{ IsTombstone: false, ExpiresAt: 0 } next] && old.Value.Length == next.Value.Length;

    private MaintainedCount? Changing(BucketName bucket)
    {
        DeleteSaved();
        // A count that was saved at a shutdown is replaced by one that can be stored with the states.
        var isKnown = _counts.TryGetValue(bucket, out var kept) && kept is not { IsComplete: true, HasDueIndex: null };
        if (isKnown) return kept;
        _counts[bucket] = null;
        slot.Address.Tell(new CountMessage.Changed(bucket));
        return null;
    }

    private void WriteRecord(BucketName bucket, MaintainedCount? kept)
    {
        if (_records.Update(bucket, kept) is { } update) write(update);
    }

    private void DeleteSaved()
    {
        if (_isSaved) write(new StorageProtocol.DataWrite(record, Value: null));
        _isSaved = false;
    }

    private void OnAsked(CountMessage.Asked asked)
    {
        var request = asked.Request;
        var buckets = context.Ring.Buckets;
        var kept = _counts.GetValueOrDefault(request.Bucket) is { } found && found.IsOf(buckets) ? found : null;
        if (!buckets.Admits(request.Bucket, request.Epoch)) Refuse(asked, Refusal.StaleEpoch);
        else if (kept is { IsComplete: true } && kept.At(Now, request.IsEstimate) is { } tally) Answer(asked, tally);
        else
        {
            if (_isOpen && kept is not { IsComplete: false }) Recount(buckets.Find(request.Bucket)!);
            Wait(asked);
        }
    }

    private void Recount(BucketDefinition bucket)
    {
        var now = Now;
        CountRecord? earlier = _counts.GetValueOrDefault(bucket.Name) is { IsComplete: true, HasDueIndex: true } old
            && old.Bucket.CreatedAt == bucket.CreatedAt && old.Count.AsOf <= now
                ? new CountRecord(bucket.CreatedAt, old.Count.AsOf, old.Count.Total)
                : null;
        var kept = _counts[bucket.Name] =
            new MaintainedCount(bucket, new KeyCount(now), isComplete: false) { HasDueIndex = true };
        var buckets = context.Ring.Buckets;
        var uncounted = buckets.Definitions.Concat(buckets.Implicit)
            .Where(other => !other.IsStrong && !_counts.ContainsKey(other.Name));
        slot.Pass.TellStorage(new Recounts.Request(slot.Address, partition, kept, now)
        {
            Earlier = earlier,
            Others = [.. uncounted.Select(other => other.Name).Order()],
        });
    }

    /// <summary>A bucket that has changed since the recount started already has an entry, and keeps it.</summary>
    private void StartEmpty(BucketName name)
    {
        if (context.Ring.Buckets.Find(name) is { IsStrong: false } bucket)
            _counts.TryAdd(name, new MaintainedCount(bucket, new KeyCount(Now), isComplete: true) { HasDueIndex = true });
    }

    /// <summary>
    /// Replies to or rejects every query that waited for this recount. If keys expire faster than they are read, another recount
    /// would not help.
    /// </summary>
    private void OnRecounted(MaintainedCount kept, KeyCount? count)
    {
        var bucket = kept.Bucket.Name;
        if (count is null) _counts[bucket] = null;
        else kept.Complete(count);
        // An empty bucket is recounted with one seek, and most databases stay empty.
        if (kept.Count.Total.Keys > 0 || _records.Buckets.Contains(bucket)) WriteRecord(bucket, _counts[bucket]);
        foreach (var asked in _waiting.Where(asked => asked.Request.Bucket == bucket))
        {
            if (count is not null && kept.At(Now, asked.Request.IsEstimate) is { } tally) Answer(asked, tally);
            else Refuse(asked, count is null ? Refusal.Unreadable : Refusal.Busy);
        }
        _waiting.RemoveAll(asked => asked.Request.Bucket == bucket);
    }

    private void Wait(CountMessage.Asked asked)
    {
        _waiting.Add(asked);
        if (_waiting.Count <= MaxWaiting) return;
        Refuse(_waiting[0], Refusal.Busy);
        _waiting.RemoveAt(0);
    }

    private void RetryWaiting()
    {
        foreach (var asked in _waiting) slot.Address.Tell(asked);
        _waiting.Clear();
    }

    private void Answer(CountMessage.Asked asked, KeyTotals tally)
    {
        var vacant = default(DatabaseSet);
        foreach (var database in Databases.Names)
        {
            var kept = _counts.GetValueOrDefault(database);
            if (kept is { IsComplete: true, Count.Total.Keys: 0 } && kept.IsOf(context.Ring.Buckets))
                vacant = vacant.With(database);
        }
        asked.Requester.Tell(new ReplicaProtocol.ReplicaCounted(context.Self, tally) { Vacant = vacant });
    }

    private void Refuse(CountMessage.Asked asked, Refusal refusal) =>
        asked.Requester.Tell(new ReplicaProtocol.ReplicaRefused(context.Self, refusal, context.Ring.Epoch));
}
