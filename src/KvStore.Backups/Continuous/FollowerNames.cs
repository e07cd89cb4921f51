using KvStore.Backups.Full;
using KvStore.Storage;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Keeps two archives from using one name at the nodes. Each would release the logs that the other needs, and the progress of one
/// would hide a stall of the other. A copy of an archive has the name of its original, and a moved one that of its former path.
/// </summary>
/// <param name="reported">The last restorable time of each name that the nodes know.</param>
/// <param name="isStillAt">Returns whether another archive, at a given place, has a given name.</param>
internal sealed class FollowerNames(IReadOnlyDictionary<string, DateTimeOffset?> reported, Func<string, string, bool> isStillAt)
{
    /// <summary>Stands for the time of a backup whose files are lost.</summary>
    public static readonly DateTimeOffset Lost = RestorableInterval.Withdrawn.To.Time;

    /// <summary>The command that invokes kv, for messages.</summary>
    public string Kv { get; init; } = "kv";

    /// <summary>Returns the function that tells whether a place has another archive than this one, with a given name.</summary>
    /// <param name="folder">The archive whose name is in question.</param>
    /// <param name="writer">Its writer, if the caller has one.</param>
    /// <param name="catalogAt">Reads the catalog at a path or URL.</param>
    public static Func<string, string, bool> LookBeside(
        BackupFolder folder, BackupWriter? writer, Func<string, Catalog> catalogAt)
    {
        return IsStillAt;

        bool IsStillAt(string place, string name)
        {
            // A folder's user may have no credentials for S3.
            if (BackupFolder.IsInS3(place) && folder.IsLocal) return true;
            var isLinked = folder.IsLocal && RealPath.AreSame(place, folder.Path);
            var isSameFolder = isLinked || writer?.IsAt(place) == true;
            return !isSameFolder && HasName(place, name, catalogAt);
        }
    }

    /// <summary>Returns whether another archive has a better right to the name in a catalog.</summary>
    public bool IsCopy(Catalog catalog, string place)
    {
        if (catalog.Reader is not { } name) return false;

        // Nodes hear only of committed times, so a later one is from another archive, which may be on another machine.
        if (reported.GetValueOrDefault(name) > LastTimeIn(catalog)) return true;

        return catalog.Place is { } former && former != place && isStillAt(former, name);
    }

    /// <summary>Returns the name under which an archive is followed, and what the operator should know about it.</summary>
    /// <param name="catalog">The archive's catalog.</param>
    /// <param name="place">The archive's path or URL.</param>
    /// <param name="derived">The name that stands for that place.</param>
    /// <param name="random">The source of a new name, if the archive needs one.</param>
    public (string Name, string? Remark) Choose(Catalog catalog, string place, string derived, Guid random)
    {
        var unique = FollowOptions.ReaderPrefix + BackupOptions.ReaderOf(random.ToString());
        if (catalog.Reader is { } own)
        {
            return IsCopy(catalog, place)
                ? (unique, $"{place} is a copy of the backup {own}, and continues as {unique} with a new base. {Advice(own)}")
                : (own, null);
        }
        var isFree = !reported.TryGetValue(derived, out var last) || last == Lost;
        return isFree
            ? (derived, null)
            : (unique, $"{place} has held the backup {derived}, and this one is {unique}. {Advice(derived)}");
    }

    private string Advice(string other) => $"If that backup no longer exists, run {Kv} backup {other} --stop";

    private static DateTimeOffset LastTimeIn(Catalog catalog)
    {
        var times = catalog.Runs.Select(run => run.Sealed).Append(catalog.LastRestorable).Select(moment => moment?.Time);

        // A backup by release 0.4.0 into object storage drops the place and the idle periods, and keeps the last commit's time.
        var mayLackIdleTime = catalog.Place is null && catalog.Writer is not null;
        if (mayLackIdleTime) times = times.Append(catalog.FollowedAt);
        return times.Max() ?? Lost;
    }

    private static bool HasName(string place, string name, Func<string, Catalog> catalogAt)
    {
        try
        {
            return catalogAt(place).Reader == name;
        }
        catch (Exception problem) when (problem is BackupException or StorageException)
        {
            // If the place cannot be read, the original may still be there.
            return problem is ArchiveUnavailableException or StorageException;
        }
    }
}
