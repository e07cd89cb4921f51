using KvStore.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// Finds and describes the collections, tables and journals that were being imported or restored at the time of a backup.
/// Clients cannot use them after any kind of restore.
/// </summary>
internal static class UnfinishedData
{
    /// <summary>Returns a warning for each. It merges only the parts of the backup in which some copy may have one.</summary>
    public static List<string> Find(SavedCluster saved, Action<PartitionId> onProgress, CancellationToken cancelled)
    {
        var everything = new RestoreSelection([], new HashSet<Key>(), []);

        // The clock of kv must not decide what has expired.
        using var backup = new MergedBackup(saved, everything, saved.Time.ToUnixTimeMilliseconds());
        var survey = new BackupSurvey(backup, everything);
        foreach (var part in everything.PartsOf(saved.Manifest.Ring))
        {
            cancelled.ThrowIfCancellationRequested();
            onProgress(part.Partition);
            if (MayHaveAny(backup, part)) survey.Add(part, cancelled);
        }
        var journals = survey.Journals.Select(journal => OfJournal(journal.Key, journal.Value.Layout));
        return [.. survey.UnfinishedKeys.Select(OfKey), .. OfTables(survey.Tables), .. journals.OfType<string>()];
    }

    public static string OfKey(BucketKey key) =>
        $"the backup has only a part of the key {key.Key} of bucket '{key.Bucket}', which was being restored or "
        + "imported. Once restored, it gets TRYAGAIN until you import it, restore it from another backup, or delete it.";

    public static IEnumerable<string> OfTables(SavedTables tables) =>
        from table in tables.Definitions
        where table.Status == TableStatus.Creating
        select $"table '{table.Name}' was being imported or restored at the time of the backup, so it lacks items and "
            + "stays CREATING. Repeat that import with --restart, or delete the table.";

    /// <summary>Returns null if the journal is complete.</summary>
    public static string? OfJournal(BucketName bucket, JournalLayout? layout) => layout switch
    {
        { Restoring: not null } =>
            $"the journal in bucket '{bucket}' was being restored at the time of the backup, so applications cannot open it. "
            + "Repeat that kv restore, or drop the bucket.",
        { Importing: not null } =>
            $"the journal in bucket '{bucket}' was being imported at the time of the backup, so applications cannot open it. "
            + "Run kv journal import with --finish, or drop the bucket.",
        _ => null,
    };

    private static bool MayHaveAny(MergedBackup backup, BackupPart part)
    {
        if (part.Bucket.Name == TableBucket.Name) return part.Partition == CatalogueRows.Partition;
        try
        {
            return part.Bucket.IsStrong ? backup.Read(part).Keys.Any(IsPartOrMarker) : backup.HasUnfinishedCopy(part);
        }
        catch (DamagedCopyException)
        {
            // The survey reads the other copies.
            return true;
        }

        static bool IsPartOrMarker(RestoredKey key) => !key.IsWhole || SavedJournal.LayoutIn(key) is not null;
    }
}
