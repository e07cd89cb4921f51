using KvStore.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Core.Buckets;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// Finds the tables that a repeated full restore must write, by the rules of <see cref="EarlierRestore"/>. A table that was
/// deleted and created again is like a bucket that was emptied. It changes nothing. Not thread-safe.
/// </summary>
/// <param name="savedRing">The backup's ring.</param>
/// <param name="survey">Of the whole backup. It is continued only as far as necessary.</param>
/// <param name="target">The cluster.</param>
/// <param name="marker">That of the earlier run.</param>
/// <param name="cancelled">Cancels the search.</param>
internal sealed class MissingTables(
    Ring savedRing, BackupSurvey survey, TargetCluster target, RestoreMarker marker, CancellationToken cancelled)
{
    private readonly Queue<BackupPart> _unread = new();

    /// <param name="hasConsent">Whether items that clients have deleted may return.</param>
    /// <exception cref="CliException">A table was created again, and has other items.</exception>
    public async Task<List<string>> Find(bool hasConsent)
    {
        if (savedRing.Buckets.Find(TableBucket.Name) is not { } bucket) return [];
        survey.Add(new BackupPart(CatalogueRows.Partition, bucket), cancelled);
        foreach (var partition in savedRing.Partitions.Where(one => one != CatalogueRows.Partition))
            _unread.Enqueue(new BackupPart(partition, bucket));
        var missing = new List<string>();
        foreach (var table in survey.Tables.Definitions.ToList())
        {
            var isMissing = await IsMissing(table, hasConsent);
            if (isMissing) missing.Add(table.Name);
        }
        return missing;
    }

    private async Task<bool> IsMissing(TableDefinition table, bool hasConsent)
    {
        if (await target.CreationTimeOf(table.Name, cancelled) is not { } createdAt) return true;

        // The earlier run may have created it without finishing its items.
        var isPending = marker.Next == 0 && marker.Scope?.Tables.Contains(table.Name) != false;
        if (isPending || await target.IsUnfinished(table.Name, cancelled)) return true;

        var isRecreated = marker.TablesUntil > 0 && createdAt > marker.TablesUntil;
        var isInUse = await target.HasItems(table.Name, cancelled);
        if (isInUse && !isRecreated) return false;
        if (!HasSavedItems(table)) return false;
        if (isInUse)
            throw new CliException(
                ExitCode.Failed,
                $"table '{table.Name}' was created again after this backup was restored, and has items; nothing was changed. "
                + $"Delete it again, or add the backup's items to it with --table {table.Name} --merge.");
        if (isRecreated || hasConsent) return true;

        HttpVerb.Remark(
            $"warning: table '{table.Name}' has none of the restored items any more. Clients may have deleted them, "
            + "so it stays empty. --yes restores them again.");
        return false;
    }

    private bool HasSavedItems(TableDefinition table)
    {
        while (!survey.Tables.HasItemsOf(table) && _unread.Count > 0) survey.Add(_unread.Dequeue(), cancelled);
        return survey.Tables.HasItemsOf(table);
    }
}
