using KvStore.Backups.Full;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Validation;

namespace KvStore.Backups.Restore;

/// <summary>The data to restore from a backup. With neither keys nor patterns, all keys are selected.</summary>
/// <param name="Buckets">The selected buckets. Empty for the whole backup.</param>
/// <param name="Keys">The keys to restore from those buckets.</param>
/// <param name="Patterns">Glob patterns that select further keys.</param>
internal sealed record RestoreSelection(IReadOnlyList<BucketName> Buckets, IReadOnlySet<Key> Keys, IReadOnlyList<byte[]> Patterns)
{
    public const string TableNameRule = "A table's name has 3 to 255 letters, digits, '_', '-' and '.'.";

    /// <summary>The new name of the one selected bucket or table; null to keep the names.</summary>
    public string? As { get; init; }

    /// <summary>The choice of --with-caches or --without-caches; null if neither is given.</summary>
    public bool? WantsCaches { get; init; }

    /// <summary>Whether a full restore includes the keys of caches.</summary>
    public bool TakesCaches => WantsCaches ?? true;

    /// <summary>Whether the keys that had a value at the backup's time are restored, and never expire.</summary>
    public bool DropsExpiry { get; init; }

    /// <summary>Narrows a full restore that is repeated; null for the whole backup.</summary>
    public RestoreScope? Scope { get; init; }

    /// <summary>Whether a full restore of this backup has finished before. The cluster's settings then stay.</summary>
    public bool IsRepeat { get; init; }

    public bool IsWhole => Buckets.Count == 0;

    public bool TakesEveryKey => Keys.Count == 0 && Patterns.Count == 0;

    public static bool IsTableName(string name) => name.Length is >= 3 and <= 255 && ConstraintCheck.IsName(name);

    /// <summary>Returns a sentence that says why the selection cannot have its new name, or null if it can.</summary>
    public string? RenamingProblem()
    {
        if (As is null) return null;
        if (Buckets is not [var bucket] || (bucket == TableBucket.Name && (Keys.Count != 1 || Patterns.Count > 0)))
            return "--as needs exactly one --bucket or --table.";
        if (bucket == TableBucket.Name) return IsTableName(As) ? null : TableNameRule;
        if (!BucketName.TryCreate(As, out var name, out var wrong)) return wrong;
        return name.IsReserved || bucket.IsReserved ? "--as cannot rename from or to a name that begins with 'kv.'." : null;
    }

    /// <summary>Whether only the bucket's settings are restored.</summary>
    public bool SkipsKeysOf(BucketDefinition bucket) => bucket.IsCache && IsWhole && !TakesCaches;

    public bool Takes(Key key) =>
        TakesEveryKey || Keys.Contains(key) || Patterns.Any(pattern => GlobPattern.Matches(pattern, key.Span));

    public bool TakesTable(string name) => Takes(Key.Of(name)) && (Scope is null || Scope.Tables.Contains(name));

    /// <summary>Returns the bucket of the cluster that receives a bucket of the backup.</summary>
    public BucketName TargetOf(BucketName saved) => As is null || saved == TableBucket.Name ? saved : BucketName.Create(As);

    public IReadOnlyList<BucketDefinition> BucketsOf(Ring ring)
    {
        // A position in a change feed means nothing to another cluster, and would take a reader back in this one.
        var all = ring.Buckets.Definitions.RemoveAll(
            bucket => bucket.Name == RestoreBucket.Name || bucket.Name == ReaderBucket.Name);
        if (IsWhole) return [.. all.Concat(ring.Buckets.Implicit).Where(IsInScope)];
        return [.. Buckets.Distinct().Order().Select(Find)];

        BucketDefinition Find(BucketName name) =>
            all.Concat(ring.Buckets.Implicit).FirstOrDefault(bucket => bucket.Name == name)
            ?? throw new BackupException(
                $"the backup has no bucket '{name}'; nothing was changed. "
                + $"It has {string.Join(", ", all.Select(bucket => bucket.Name))}. --at or --backup chooses an older one.");
    }

    /// <summary>Returns the parts that can contain selected keys, ordered by partition.</summary>
    public IEnumerable<BackupPart> PartsOf(Ring ring) =>
        from bucket in BucketsOf(ring)
        where !SkipsKeysOf(bucket)
        from partition in PartitionsOf(bucket, ring)
        orderby partition
        select new BackupPart(partition, bucket);

    private bool IsInScope(BucketDefinition bucket) =>
        Scope is null || (bucket.Name == TableBucket.Name ? Scope.Tables.Count > 0 : Scope.Buckets.Contains(bucket.Name));

    private IEnumerable<PartitionId> PartitionsOf(BucketDefinition bucket, Ring ring) =>
        bucket.Placement == KeyPlacement.Together ? [ring.PartitionOf(HashSlot.StartOf(HashSlot.Of(bucket.Name)))]
        : bucket.Name == TableBucket.Name ? ring.Partitions
        : Keys.Count > 0 && Patterns.Count == 0 ? Keys.Select(key => ring.PartitionOf(bucket.TokenOf(key))).Distinct()
        : ring.Partitions;
}

/// <summary>The keys of one bucket in one partition of the cluster that was backed up.</summary>
internal sealed record BackupPart(PartitionId Partition, BucketDefinition Bucket);

/// <summary>The buckets and tables that a repeated full restore writes, because an earlier run has restored the others.</summary>
internal sealed record RestoreScope(IReadOnlyList<BucketName> Buckets, IReadOnlyList<string> Tables)
{
    public int Count() => Buckets.Count + Tables.Count;

    public RestoreScope Union(RestoreScope other) => new([.. Buckets.Union(other.Buckets)], [.. Tables.Union(other.Tables)]);
}
