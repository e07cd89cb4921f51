using KvStore.Backups.Full;

namespace KvStore.Backups.Continuous;

/// <summary>
/// The folder in which a follower has begun, and its volume. It decides whether the follower may begin again at that path. After
/// an unmount, the path leads to the disk beneath, where it looks like a folder that was emptied or deleted. Thread-safe.
/// </summary>
internal sealed class FollowedFolder
{
    private readonly string _path;
    private readonly Func<IEnumerable<string>> _mountPoints;
    private readonly string? _volume;

    /// <param name="path">The folder's full path.</param>
    /// <param name="mountPoints">Lists the present mount points; null for those of this machine.</param>
    public FollowedFolder(string path, Func<IEnumerable<string>>? mountPoints = null)
    {
        _path = path;
        _mountPoints = mountPoints ?? (() => DriveInfo.GetDrives().Select(drive => drive.Name));
        _volume = MountPointsOnPath().MaxBy(point => point.Length);
    }

    /// <summary>Whether the path still leads through the mount point that it had at first.</summary>
    public bool IsMounted => _volume is null || MountPointsOnPath().Contains(_volume);

    /// <summary>Returns whether the path has nothing, or still this backup. Following into any other would prune it.</summary>
    public bool MayBeginAgain(string name)
    {
        if (!IsMounted) return false;
        if (!Directory.Exists(_path)) return Directory.Exists(Path.GetDirectoryName(_path));
        if (!Directory.EnumerateFileSystemEntries(_path).Any()) return true;
        return BackupFolder.IsAt(_path) && BackupFolder.Open(_path).ReadCatalogOrEmpty(out _).Reader == name;
    }

    private static string WithSeparator(string path) =>
        Path.EndsInDirectorySeparator(path) ? path : path + Path.DirectorySeparatorChar;

    private IEnumerable<string> MountPointsOnPath()
    {
        var real = WithSeparator(RealPath.Of(_path));
        return _mountPoints().Where(point => real.StartsWith(WithSeparator(point), StringComparison.Ordinal));
    }
}
