using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Commands;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Finds the cut for --backup or --at, or the latest one, and prints how it has read a time.</summary>
internal static class RequestedCut
{
    public static ChosenCut Of(BackupFolder folder, string? backup, DateTimeOffset? at, bool acceptsRisk)
    {
        if (backup is not null) return ChosenCut.Of(folder.Read(backup));
        var catalog = folder.ReadCatalog();
        if (at is null && BackupAfterLogs(folder, catalog) is { } newer) return ChosenCut.Of(newer);
        if ((at ?? catalog.LastRestorable?.Time.ToLocalTime()) is not { } time) return ChosenCut.Of(folder.Read());
        HttpVerb.Remark($"restoring the state at {TimeText.Describe(time, DateTimeOffset.UtcNow)}");
        return ChosenCut.Of(folder, catalog, time, acceptsRisk);
    }

    /// <summary>
    /// Returns the newest backup that follows the last restorable time, or null. Nodes with full disks keep no logs, so it can be
    /// a base. A base that may lack writes does not replace a time that is certain.
    /// </summary>
    private static BackupManifest? BackupAfterLogs(BackupFolder folder, Catalog catalog)
    {
        if (catalog.LastRestorable is not { } last) return null;
        foreach (var name in folder.Names().AsEnumerable().Reverse())
        {
            if (!folder.TryRead(name, out var backup, out _)) continue;
            if (backup.Time <= last.Time) return null;
            if (backup.Doubts is [] || catalog.Bases.All(one => one.Backup != name)) return backup;
        }
        return null;
    }
}
