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
        if ((at ?? LatestInLogs(folder, catalog)) is not { } time) return ChosenCut.Of(folder.Read());
        HttpVerb.Remark($"restoring the state at {TimeText.Describe(time, DateTimeOffset.UtcNow)}");
        return ChosenCut.Of(folder, catalog, time, acceptsRisk);
    }

    /// <summary>Returns the last restorable time, unless a single backup was made after it.</summary>
    private static DateTimeOffset? LatestInLogs(BackupFolder folder, Catalog catalog)
    {
        if (catalog.LastRestorable is not { } last) return null;
        var isSuperseded = folder.TryRead(folder.Find(null), out var newest, out _)
            && catalog.Bases.All(one => one.Backup != newest.Name) && newest.Time > last.Time;
        return isSuperseded ? null : last.Time.ToLocalTime();
    }
}
