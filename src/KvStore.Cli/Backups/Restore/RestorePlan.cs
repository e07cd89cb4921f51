using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;

namespace KvStore.Cli.Backups.Restore;

/// <summary>The actions that a restore will take, given the current state of the target cluster.</summary>
/// <param name="Buckets">The buckets of the backup to restore.</param>
/// <param name="Changes">The bucket changes to apply before the first key is written.</param>
/// <param name="From">The first partition of the backup that an earlier run has not finished.</param>
/// <param name="Warnings">The ways in which the result may differ from the original.</param>
internal sealed record RestorePlan(
    IReadOnlyList<BucketDefinition> Buckets, IReadOnlyList<BucketChange> Changes, int From, IReadOnlyList<string> Warnings)
{
    /// <summary>
    /// The buckets, under their new names, that get their size settings after the last key. A limit is soft, so a backup can
    /// hold more than its bucket would accept.
    /// </summary>
    public IReadOnlyList<BucketDefinition> Limited { get; private init; } = [];

    /// <summary>Builds the plan. An implicit bucket is included only if the survey found keys or a journal in it.</summary>
    /// <exception cref="CliException">The backup cannot be restored into this cluster.</exception>
    public static RestorePlan Of(
        BackupManifest manifest, RestoreSelection selection, TargetState target, int from, BackupSurvey? survey)
    {
        var saved = manifest.Ring.Buckets;
        var existing = target.Ring.Buckets;
        var isEmpty = selection.IsWhole && !target.HasKeys;
        var buckets = selection.BucketsOf(manifest.Ring)
            .Where(bucket => !saved.IsImplicit(bucket.Name) || survey?.SizeOf(bucket.Name).Keys > 0
                || survey?.Journals.ContainsKey(bucket.Name) == true).ToList();
        if (from == manifest.Ring.PartitionCount) return new RestorePlan([], [], from, []);

        var plans = buckets
            .Where(bucket => !InheritsSettings(bucket))
            .Select(bucket => bucket with { Name = selection.TargetOf(bucket.Name) })
            .Select(bucket => BucketPlan.Of(bucket, manifest.Ring.Level, target.Ring, isEmpty)).ToList();
        if (plans.Find(plan => plan.Refusal is not null) is { } refused)
            throw new CliException(
                ExitCode.Failed,
                $"{refused.Refusal}; nothing was changed. Restore it under a new name with --bucket and --as, "
                + "or restore the whole backup into an empty cluster.");
        var adoptsLimits = selection.IsWhole && !selection.IsRepeat;
        var lifted = existing.Definitions
            .Where(found => adoptsLimits && found.HasSizeSettings && buckets.Exists(bucket => bucket.Name == found.Name))
            .Select(found => LimitOf(found, maxBytes: 0, WhenFull.Refuse));
        List<BucketChange> changes = [.. lifted, .. plans.SelectMany(plan => plan.Changes)];
        if (selection.IsWhole && existing.Find(RestoreBucket.Name) is null) changes.Add(RestoreBucket.CreationIn(existing));
        if (existing.Definitions.Length + changes.Count(change => change is BucketChange.Create) > BucketCatalogue.MaxBuckets)
            throw new CliException(
                ExitCode.Failed,
                $"the cluster would have more than {BucketCatalogue.MaxBuckets} buckets; nothing was changed. "
                + "Drop some, or select buckets with --bucket.");
        var caches = buckets.Where(selection.SkipsKeysOf).Select(bucket =>
            $"bucket '{bucket.Name}' is a cache, so its keys are left out. --with-caches or --bucket restores them.");
        var limited = buckets.Where(bucket => bucket.HasSizeSettings)
            .Select(bucket => bucket with { Name = selection.TargetOf(bucket.Name) })
            .ToLookup(bucket => adoptsLimits || changes.Exists(change => change.Name == bucket.Name));
        var unlimited = limited[false].Where(bucket => bucket.MaxBytes > 0 && existing.Find(bucket.Name) is not { MaxBytes: > 0 })
            .Select(bucket => $"bucket '{bucket.Name}' had a limit of {bucket.MaxBytes} bytes, and has none here. "
                + "Set it afterwards with kv bucket change.");
        string[] sites = manifest.Ring.HasSites && !target.Ring.HasSites
            ? ["the backup's cluster had sites, and this one has none, so a write may be in one site only. kv sites sets them."]
            : [];
        var altered = plans.Select(plan => plan.Warning).OfType<string>();
        return new RestorePlan(
            buckets, changes, from, [.. manifest.Doubts, .. altered, .. caches, .. unlimited, .. sites])
        {
            Limited = [.. limited[true]],
        };

        // A database follows the default bucket, which gets the backup's policy only in an empty cluster.
        bool InheritsSettings(BucketDefinition bucket)
        {
            var name = selection.TargetOf(bucket.Name);
            var areImplicit = saved.IsImplicit(bucket.Name) && existing.IsImplicit(name);
            return areImplicit && (isEmpty || existing.Find(name)!.Policy == bucket.Policy);
        }
    }

    public static BucketChange.Alter LimitOf(BucketDefinition found, long maxBytes, WhenFull whenFull) =>
        new(found.Name, found.Quorum, found.DefaultTtl) { MaxBytes = maxBytes, WhenFull = whenFull };

    /// <summary>Returns the action on a bucket's settings: keep, create or change.</summary>
    public string ActionOn(BucketName bucket) => Changes.FirstOrDefault(change => change.Name == bucket) switch
    {
        null when Limited.All(limited => limited.Name != bucket) => "keep",
        BucketChange.Create => "create",
        _ => "change",
    };
}
