using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Node;

namespace KvStore.Hosting.Backups;

/// <summary>
/// Applies the checks of <c>kv backup --follow</c> to the destination of an embedded follower, across its runs. Owned by an
/// <see cref="EmbeddedBackup"/>; not thread-safe.
/// </summary>
/// <param name="destination">A folder, or a URL of S3.</param>
/// <param name="openS3">Null for a folder.</param>
internal sealed class EmbeddedDestination(string destination, Func<string, CancellationToken, IArchiveStorage>? openS3)
{
    private FollowedFolder? _folder;
    private string? _name;
    private bool _isLost;

    /// <summary>Checks the path before a run, which would create the folder.</summary>
    /// <exception cref="BackupException">The path leads to another volume, or to another backup.</exception>
    public void RequireUsable()
    {
        if (_folder is null) return;
        if (!_folder.IsMounted)
            throw new BackupException($"The volume of {destination} is not mounted. Nothing was written there. Mount it again.");
        if (_isLost && !_folder.MayBeginAgain(_name!))
            throw new BackupException(
                $"{destination} has other contents now, or its parent is gone. Nothing was written there. "
                + "Put the backup back, or leave an empty folder there.");
    }

    /// <summary>Gives the archive a name that no other one has, and returns what the operator should know about it.</summary>
    public string? BeginFollowing(KvNode node, BackupWriter writer, CancellationToken cancelled)
    {
        if (writer.Folder.IsLocal) _folder ??= new FollowedFolder(writer.Folder.Path);
        var reported = node.Disk.Data.Followers.All.ToDictionary(
            follower => follower.Name, follower => follower.LostAt is null ? follower.RestorableThrough : FollowerNames.Lost);
        var names = new FollowerNames(reported, FollowerNames.LookBeside(writer.Folder, writer, CatalogAt));

        // A folder that is lost during a run begins again under its name, as it does with kv.
        var derived = FollowOptions.ReaderPrefix + BackupOptions.ReaderOf(destination);
        var (name, remark) = _isLost ? (_name!, null) : names.Choose(writer.Catalog, writer.Folder.Path, derived, Guid.NewGuid());
        _name = name;
        writer.BeginFollowing(name);
        _isLost = false;
        return remark;

        Catalog CatalogAt(string place)
        {
            if (!BackupFolder.IsInS3(place)) return BackupFolder.Open(place).ReadCatalog();
            var storage = openS3!(place, cancelled);
            using var client = storage as IDisposable;
            return BackupFolder.Open(storage).ReadCatalog();
        }
    }

    public void OnLost() => _isLost = _name is not null;
}
