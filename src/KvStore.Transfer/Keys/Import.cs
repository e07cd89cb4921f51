using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Writes the keys of a validated file. Invariants: (1) the session is on disk before the first write; (2) the saved progress
/// counts only writes that the cluster has acknowledged; (3) a key that an earlier run may have written does not replace a
/// later value; (4) such a key is added to <see cref="Doubts"/> if the cluster does not show its history.
/// </summary>
internal sealed class Import(ImportPlan plan, Ring ring, ClusterWriter cluster, WorkFolder folder, ImportPosition start)
{
    /// <summary>The approximate memory of a key in flight, besides its bytes.</summary>
    private const int KeyOverhead = 400;

    /// <summary>Allows two full groups in flight. All keys in flight are in doubt if the process is killed.</summary>
    private static readonly long LeastKeyWeight = WindowSize.OfKeys.Weight / (2 * ImportBatches.GroupKeys);

    private readonly ProgressRecord<ImportPosition> _progress = folder.Record(start);
    private bool _isInsideKey;

    private ImportBatches Batches => field ??= new(ring, cluster.WriteBatch, areSorted: Place.Sorted is not null);

    private ClusterWriter Keeping => field ??= cluster.Keeping();

    public ImportPosition Place => _progress.Position;

    public ImportDoubts Doubts { get; } = new(folder);

    /// <summary>Writes the remaining keys, and saves the progress.</summary>
    /// <param name="rate">The limit on keys per second, or null.</param>
    /// <param name="line">Shows the progress.</param>
    /// <param name="stop">Ends the run once the keys that it has begun are written.</param>
    public async Task Run(int? rate, IProgressLine line, CancellationToken stop)
    {
        var first = Place;

        // The order must stay once a key may have been sent.
        if (first is { Done: 0, Sent: 0 })
        {
            first = first with { Sorted = rate is null ? BucketsToSort() : null };
            Doubts.Clear();
        }
        await _progress.Save(first);
        var limit = new SendLimit(first.Done, first.Sent, rate, sent => _progress.Save(Place with { Sent = sent }));
        using var loader = new Loader<ImportPosition, Written>(WindowSize.OfKeys, _progress, Count, rate)
        {
            Limit = limit,
            Display = (line, Describe),
        };
        var remaining = Remaining(Entries(line, stop), stop);
        await loader.Run(() => SendAll(loader, remaining, limit, isPaced: rate is not null));
    }

    private string Describe(ImportPosition place, Written last) =>
        $"importing: {place.Done:N0} of {plan.Keys:N0} keys{(last.IsLast ? "" : $", {last.Values:N0} members")}";

    private async Task SendAll(
        Loader<ImportPosition, Written> loader, IEnumerable<ImportEntry> entries, SendLimit limit, bool isPaced)
    {
        var last = Task.FromResult(default(Written));
        var group = new List<ImportEntry>();
        var groupBytes = 0L;
        foreach (var entry in entries)
        {
            var bytes = entry.Bytes;
            var isRepeated = limit.IsNextRepeated;
            if (!isRepeated && entry.IsSmall && IsBatched(BucketOf(entry)))
            {
                if (Place.Sorted is not null && EndsRange(group, entry)) await SendGroup();
                group.Add(entry);
                groupBytes += bytes + entry.Rows[0].Key.Length;
                if (isPaced || group.Count == ImportBatches.GroupKeys || groupBytes >= ImportBatches.GroupBytes)
                    await SendGroup();
                continue;
            }
            await SendGroup();
            if (!entry.IsFirst) await loader.Send(() => last = WriteAfter(last, entry), bytes);
            else await loader.Send(() => last = isRepeated ? WriteAgain(entry) : Write(entry, cluster), bytes, units: 1);
        }
        await SendGroup();

        async Task SendGroup()
        {
            var weight = Math.Max(groupBytes + (KeyOverhead * group.Count), LeastKeyWeight * group.Count);
            if (group.Count > 0) await loader.Send(() => Write(group), weight, group.Count);
            group = [];
            groupBytes = 0;
        }
    }

    private IEnumerable<ImportEntry> Remaining(IEnumerable<ImportEntry> entries, CancellationToken stop)
    {
        var done = Place.Done;
        var begun = 0L;
        foreach (var entry in entries)
        {
            StopBetweenKeys(stop);
            if (entry.IsFirst) begun++;
            if (begun <= done) continue;
            _isInsideKey = !entry.IsLast;
            yield return entry;
        }
    }

    /// <summary>A collection that lacks parts would be unusable until the import is resumed.</summary>
    private void StopBetweenKeys(CancellationToken stop)
    {
        if (!_isInsideKey) stop.ThrowIfCancellationRequested();
    }

    private string[]? BucketsToSort()
    {
        string[] names = [.. plan.Buckets.Where(name => IsBatched(ring.Buckets.Find(name)!)).Select(name => name.Value)];
        return names.Length > 0 && ImportOrder.Suits(plan, ring) ? names : null;
    }

    private IEnumerable<ImportEntry> Entries(IProgressLine progress, CancellationToken stop)
    {
        if (Place.Sorted is not { } names) return plan.Entries(Place.Began);
        var read = 0L;
        return new ImportOrder(ring, [.. names.Select(name => ring.Buckets.Find(BucketName.Create(name))!)])
            .Sort(plan.Entries(Place.Began), () =>
            {
                StopBetweenKeys(stop);
                if (++read <= plan.Keys && progress.IsDue) progress.Show($"sorting: {read:N0} of {plan.Keys:N0} keys");
            });
    }

    /// <summary>Whether a group of sorted keys is a full batch, or the next key begins another partition.</summary>
    private static bool EndsRange(List<ImportEntry> group, ImportEntry next) =>
        group.Count == RestoreBatch.MaxValues || (group is [.., var last] && next.Rows[0].Key < last.Rows[0].Key);

    private static ImportPosition Count(ImportPosition place, Written result)
    {
        // The result of a key's last part includes those of the earlier parts.
        if (!result.IsLast) return place;
        return place with
        {
            Keys = place.Keys + result.Keys,
            Rows = place.Rows + result.Values,
            Expired = place.Expired + result.Expired,
            Kept = place.Kept + result.Kept,
            Deleted = place.Deleted + result.Deleted,
        };
    }

    /// <summary>
    /// A resumed import must give a key the same request id, which in a batch depends on the expiry. A bucket's TTL would change
    /// that expiry.
    /// </summary>
    private bool IsBatched(BucketDefinition bucket) =>
        cluster.MayBatch && plan.Keys >= ImportBatches.FromKeys && !bucket.IsStrong && bucket.ExpiryOf(0, 1) == 0;

    private BucketDefinition BucketOf(ImportEntry entry) => ring.Buckets.Find(entry.Bucket)!;

    private List<FileRow> LivingRows(ImportEntry entry) => entry.RowsToWrite(plan.Now);

    private async Task<Written> Write(List<ImportEntry> group)
    {
        var keys = new List<(BucketDefinition, RestoredKey)>(group.Count);
        var values = 0L;
        foreach (var entry in group)
        {
            if (LivingRows(entry) is not { Count: > 0 } living) continue;
            keys.Add((BucketOf(entry), cluster.KeyOf(BucketOf(entry), entry with { Rows = living })));
            foreach (var row in living) values += row.Values;
        }
        var written = new Written(IsLast: true, keys.Count, values, Expired: group.Count - keys.Count);
        await Batches.Write(keys);
        return written;
    }

    /// <summary>Writes a key that an earlier run may have written, and that a client may have changed since.</summary>
    private async Task<Written> WriteAgain(ImportEntry entry)
    {
        var history = await cluster.HistoryOf(BucketOf(entry), entry, Place.Began);
        if (history == KeyHistory.Unchanged) return await Write(entry, cluster);
        if (LivingRows(entry).Count == 0) return new Written(entry.IsLast, Expired: 1);
        if (history == KeyHistory.Deleted) return Written.OfDeleted(entry);
        if (history == KeyHistory.Absent) return await WriteAbsent(entry);
        var written = await Write(entry, Keeping);
        if (written.Kept == 0) return written;
        if (await cluster.Holds(BucketOf(entry), entry)) return new Written(entry.IsLast, Keys: 1, entry.Rows.Count);
        if (history == KeyHistory.Unknown) Doubts.AddKept(NameOf(entry));
        return written;
    }

    private static object NameOf(ImportEntry entry) => new { bucket = entry.Bucket.Value, key = $"{entry.Rows[0].Key}" };

    /// <summary>Writes a key that was either never written, or deleted without a trace.</summary>
    private async Task<Written> WriteAbsent(ImportEntry entry)
    {
        Doubts.AddWritten(NameOf(entry));
        var bucket = BucketOf(entry);
        if (bucket.IsStrong) return await Write(entry, Keeping);
        var written = await Write(entry, cluster);
        if (written.Keys == 0 || entry.Rows[0].Type != ObjectType.Bytes) return written;

        // A node that remembers the earlier run's request acknowledges it again without writing.
        var isStillAbsent = await cluster.HistoryOf(bucket, entry, Place.Began) == KeyHistory.Absent;
        return isStillAbsent ? Written.OfDeleted(entry) : written;
    }

    private async Task<Written> Write(ImportEntry entry, ClusterWriter writer) =>
        LivingRows(entry) is not { Count: > 0 } living ? new Written(entry.IsLast, Expired: 1)
        : await writer.Write(BucketOf(entry), entry with { Rows = living })
            ? new Written(entry.IsLast, Keys: 1, living.Sum(row => row.Values))
            {
                Writer = writer,
                Members = entry.IsLast ? default : default(WrittenMembers).With(living.SelectMany(row => row.Members)),
            }
            : new Written(entry.IsLast, Kept: 1);

    private async Task<Written> WriteAfter(Task<Written> earlier, ImportEntry entry)
    {
        var before = await earlier;
        if (before.Keys == 0) return before with { IsLast = entry.IsLast };
        var part = await Write(entry, before.Writer!);
        if (part.Kept > 0 && before.Members.MayHaveExpired(plan.Now))
            return await Write(entry with { MembersBefore = 0 }, before.Writer!);
        if (part.Keys == 0) return part with { Deleted = part.Kept };
        return part with
        {
            Values = before.Values + part.Values,
            Members = before.Members.With(entry.Rows.SelectMany(row => row.Members)),
        };
    }

    /// <summary>The outcome for a group of keys, or the cumulative one for a key up to one of its entries.</summary>
    private readonly record struct Written(bool IsLast, long Keys = 0, long Values = 0, long Expired = 0, long Kept = 0)
    {
        public long Deleted { get; init; }

        public WrittenMembers Members { get; init; }

        /// <summary>The writer of an object's first part, which must also write the others.</summary>
        public ClusterWriter? Writer { get; init; }

        public static Written OfDeleted(ImportEntry entry) => new(entry.IsLast, Kept: 1) { Deleted = 1 };
    }
}
