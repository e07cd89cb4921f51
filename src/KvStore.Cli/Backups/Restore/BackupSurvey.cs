using KvStore.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// A first pass over all data to be restored, made before anything is changed. It collects sizes and problems, and excludes
/// corrupt copies from the parts where they cannot be read.
/// </summary>
internal sealed class BackupSurvey(MergedBackup backup, RestoreSelection selection)
{
    private readonly Dictionary<BucketName, (long Keys, long Bytes)> _sizes = [];
    private readonly Dictionary<BucketName, DataVolume> _volumes = [];
    private readonly Dictionary<CopyReader, string> _damage = [];
    private readonly HashSet<PartitionId> _lost = [], _doubtful = [];
    private readonly HashSet<Key> _missing = [.. selection.Keys];
    private readonly HashSet<BucketKey> _unfinished = [];
    private string? _oversized;

    /// <summary>The number of keys that have a value, and of the items of tables.</summary>
    public long Keys => _sizes.Values.Sum(size => size.Keys);

    /// <summary>The number of <see cref="Keys"/> of which the backup has only a part.</summary>
    public int Unfinished => _unfinished.Count;

    public IEnumerable<BucketKey> UnfinishedKeys => _unfinished;

    /// <inheritdoc cref="MergedBackup.Expired"/>
    public long Expired { get; private set; }

    /// <summary>Whether damage has left a partition with too few copies to have every acknowledged write.</summary>
    public bool HasDoubts => _doubtful.Count > 0;

    public long LargestValue { get; private set; }

    /// <summary>A description of the data that cannot be restored, or null if there is none.</summary>
    public string? Loss => _lost.Count > 0 ? $"{_lost.Count} partitions have no complete, readable copy" : _oversized;

    /// <summary>The selected keys or tables of which the backup has no value.</summary>
    public IReadOnlySet<Key> Missing => _missing;

    /// <summary>The event journals, by bucket.</summary>
    public Dictionary<BucketName, SavedJournal> Journals { get; } = [];

    public SavedTables Tables { get; } = new(backup, selection);

    public (long Keys, long Bytes) SizeOf(BucketName bucket) => _sizes.GetValueOrDefault(bucket);

    /// <summary>Returns the keys, items and journal rows of a bucket.</summary>
    public DataVolume VolumeOf(BucketName bucket)
    {
        if (!_volumes.ContainsKey(bucket)) _volumes[bucket] = new DataVolume();
        return _volumes[bucket];
    }

    public IEnumerable<string> Warnings()
    {
        foreach (var damage in _damage.Values) yield return $"{damage}. Its unreadable parts are skipped.";
        if (_doubtful.Count > 0)
            yield return $"{_doubtful.Count} partitions have so few copies left that their latest changes may be missing, "
                + "and their transactions partial.";
        if (_lost.Count > 0) yield return $"the keys of {_lost.Count} partitions are missing, or out of date.";
        if (_oversized is not null) yield return $"{_oversized}. Such keys are left out.";
        foreach (var bucket in backup.WithForeignKeys)
            yield return $"the reserved bucket '{bucket}' has keys that the store did not write. They are left out.";
        foreach (var key in _unfinished) yield return UnfinishedData.OfKey(key);
        foreach (var table in Tables.WithStreams)
            yield return $"the stream of table {table} is not restored. If the table has none afterwards, use UpdateTable.";
    }

    public void Add(BackupPart part, CancellationToken cancelled)
    {
        for (var isDamaged = false; ; isDamaged = true)
        {
            try
            {
                var expiredBefore = backup.Expired;
                var (merge, keys) = backup.Read(part);
                Count(part.Bucket.Name, keys, cancelled);
                foreach (var (partitionKey, row) in backup.SortedRows(part))
                {
                    cancelled.ThrowIfCancellationRequested();
                    JournalOf(part.Bucket.Name).Survey(partitionKey, row);
                    VolumeOf(part.Bucket.Name).Add(row.Value.Span);
                }
                if (part.Bucket.Name == TableBucket.Name) CountTables(part, cancelled);
                Expired += backup.Expired - expiredBefore;
                if (merge.CompletePrimaries == 0) _lost.Add(part.Partition);
                else if (isDamaged && !merge.OverlapsEveryWrite) _doubtful.Add(part.Partition);
                if (!part.Bucket.IsStrong && merge.Sufficient is { } node) backup.ReadOnlyFrom(node, part);
                return;
            }
            catch (DamagedCopyException damage)
            {
                _damage.TryAdd(damage.Copy, damage.Message);
                backup.PassOver(damage.Copy, part);
            }
        }
    }

    private SavedJournal JournalOf(BucketName bucket) =>
        Journals.TryGetValue(bucket, out var journal)
            ? journal
            : Journals[bucket] = new SavedJournal(bucket, selection.TargetOf(bucket));

    private void CountTables(BackupPart part, CancellationToken cancelled)
    {
        var before = SizeOf(TableBucket.Name);
        var (items, bytes) = Tables.Survey(part, VolumeOf(TableBucket.Name), cancelled);
        _sizes[TableBucket.Name] = (before.Keys + items, before.Bytes + bytes);
        if (part.Partition != CatalogueRows.Partition || Tables.Definitions.Count == 0) return;
        _missing.ExceptWith(Tables.Definitions.Select(table => Key.Of(table.Name)));
    }

    private void Count(BucketName bucket, IEnumerable<RestoredKey> keys, CancellationToken cancelled)
    {
        var size = SizeOf(bucket);
        foreach (var key in keys.Where(key => !key.Values.IsEmpty))
        {
            cancelled.ThrowIfCancellationRequested();
            _missing.Remove(key.Key);
            if (SavedJournal.LayoutIn(key) is { } layout)
            {
                if (selection.TakesEveryKey) JournalOf(bucket).Layout = layout;
                continue;
            }
            if (RestoreBatch.HasRoomFor(key))
                size = (size.Keys + (key.Part is { IsFirst: false } ? 0 : 1), size.Bytes + key.Bytes);
            else
                _oversized ??= $"the key {key.Key} of bucket '{bucket}' is too large, "
                    + $"with {key.Values.Length} siblings and {key.Bytes} bytes";
            if (key.Part is { IsLast: false }) _unfinished.Add(new BucketKey(bucket, key.Key));
            else if (!key.IsWhole) _unfinished.Remove(new BucketKey(bucket, key.Key));
            LargestValue = Math.Max(LargestValue, key.LargestValue);
            Measure(key, VolumeOf(bucket));
        }
        _sizes[bucket] = size;
    }

    private static void Measure(RestoredKey key, DataVolume volume)
    {
        volume.Add(key.Key.Span);
        foreach (var value in key.Values) volume.Add(value.Bytes.Span);
        if (key.Part is { } part) volume.Add(part.Members.From(0));
    }
}
