using KvStore.Backups.Restore;
using KvStore.Cli.Capacity;
using KvStore.Cli.Nodes;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Finds what the cluster would refuse in the course of a restore, before anything is changed.</summary>
internal sealed class TargetChecks(TargetCluster target, TargetState state, RestoreRequest request, VerbContext context)
{
    private RestoreSelection Selection => request.Selection;

    /// <summary>Applies the changes to a copy of the ring, by the rules of the nodes, and returns the result.</summary>
    /// <exception cref="CliException">The cluster would refuse a change.</exception>
    public async Task<Ring> Rehearse(IReadOnlyList<BucketChange> changes)
    {
        var ring = state.Ring;
        foreach (var change in changes)
        {
            var vacant = await VacantDatabases(ring, change);
            if (RingSteps.ChangeBucket(ring, change, out var next, vacant) is { } refusal)
                throw new CliException(ExitCode.Failed, $"bucket '{change.Name}' cannot be restored. {refusal.Words}");
            ring = next!;
        }
        return ring;
    }

    /// <exception cref="CliException">The cluster would have too many tables.</exception>
    public async Task CheckTableCount(SavedTables tables)
    {
        if (tables.Definitions.Count == 0) return;
        var existing = await target.TableNames(state.Ring, context.Cancelled);
        var count = existing.Union(tables.Definitions.Select(table => Selection.As ?? table.Name)).Count();
        if (count > TableLimits.Tables)
            throw new CliException(
                ExitCode.Failed,
                $"the cluster would have {count} tables, and the limit is {TableLimits.Tables}; nothing was changed. "
                + "Delete some, or select tables with --table.");
    }

    /// <summary>Returns the warnings.</summary>
    /// <param name="ring">The result of <see cref="Rehearse"/>.</param>
    /// <param name="parts">The parts that will be written.</param>
    /// <param name="backup">Their source.</param>
    /// <param name="survey">Their survey.</param>
    /// <exception cref="CliException">The data does not fit.</exception>
    public async Task<IReadOnlyList<string>> CheckSpace(
        Ring ring, List<BackupPart> parts, MergedBackup backup, BackupSurvey survey)
    {
        if (request.SkipsSpaceCheck) return [];
        var tables = survey.Tables.Definitions.Select(table => Selection.As ?? table.Name).ToList();
        var existing = tables.Count == 0 ? [] : await target.TableNames(state.Ring, context.Cancelled);
        return await new CapacityCheck(context).Run([.. parts.GroupBy(part => part.Bucket.Name).Select(LoadOf)]);

        BucketLoad LoadOf(IGrouping<BucketName, BackupPart> bucket)
        {
            var name = Selection.TargetOf(bucket.Key);
            return new BucketLoad(name, ring.Buckets.Find(name), survey.VolumeOf(bucket.Key))
            {
                ReadKeys = () => SizesOf(bucket, backup, survey.Journals.GetValueOrDefault(bucket.Key)),
                Replaces = request.Replaces,
                IsAllNew = name == TableBucket.Name && !existing.Intersect(tables).Any(),
            };
        }
    }

    /// <summary>A journal counts as the key of its marker, which a bucket has if an earlier run has begun it.</summary>
    private static IEnumerable<(Key Key, long Bytes)> SizesOf(
        IEnumerable<BackupPart> parts, MergedBackup backup, SavedJournal? journal)
    {
        if (journal is { IsWritten: true }) yield return (JournalLayout.MarkerKey, journal.Bytes);
        foreach (var key in parts.SelectMany(part => backup.Read(part).Keys).Where(key => !key.Values.IsEmpty))
            yield return (key.Key, key.Bytes);
    }

    private async Task<DatabaseSet> VacantDatabases(Ring ring, BucketChange change)
    {
        var isClusterEmpty = Selection.IsWhole && !state.HasKeys;
        if (isClusterEmpty) return DatabaseSet.All;
        var vacant = default(DatabaseSet);
        foreach (var database in ring.Buckets.UnsettledBy(change))
        {
            var hasKeys = await target.HasKeys(database.Name, context.Cancelled);
            if (!hasKeys) vacant = vacant.With(database.Name);
        }
        return vacant;
    }
}
