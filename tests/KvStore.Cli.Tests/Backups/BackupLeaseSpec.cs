using System.Runtime.Versioning;
using KvStore.Backups.Full;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>Pruning never removes a backup that is being restored or verified.</summary>
public sealed class BackupLeaseSpec : IDisposable
{
    private readonly DiskCluster _cluster = new(1);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_leased_backup_stays_readable_and_is_pruned_after_its_last_reader_ends()
    {
        var leased = await BackUp("first");
        var other = await BackUp("second");
        using var first = BackupLease.Take(_cluster.Folder, leased);
        using var second = BackupLease.Take(_cluster.Folder, leased);
        await BackUp("third");

        var result = Prune();
        Assert.Equal([other], result.Removed);
        Assert.Equal([leased], result.InUse);
        Assert.Equal(["first"], _cluster.Values("k", leased));
        first.Dispose();
        Assert.Equal([leased], Prune().InUse);
        second.Dispose();
        Assert.Equal([leased], Prune().Removed);
        Assert.Equal(_cluster.Folder.Read().Files.Count(), _cluster.Disk.List($"{DiskCluster.FolderPath}/files").Count);
    }

    [Fact]
    public async Task A_lease_writes_nothing_so_a_killed_reader_leaves_nothing_behind()
    {
        var name = await BackUp("first");
        await BackUp("second");
        var readOnly = new FaultyFileSystem(_cluster.Disk) { Done = call => Assert.False(call.Changes) };
        using var lease = BackupLease.Take(BackupFolder.Open(DiskCluster.FolderPath, readOnly), name);
        _cluster.Disk = _cluster.Disk.Clone();
        Assert.Equal([name], Prune().Removed);
    }

    [Fact]
    public async Task A_verification_covers_every_backup_although_pruning_runs_meanwhile()
    {
        string[] names = [await BackUp("first"), await BackUp("second")];
        var found = BackupVerification.Run(_cluster.Folder, names, (_, _) => Assert.Empty(Prune().Removed));
        Assert.Equal(names, found.Backups.Where(backup => backup.IsSound).Select(backup => backup.Name));
        Assert.Equal([names[0]], Prune().Removed);
    }

    [Fact]
    public async Task A_backup_that_is_being_pruned_cannot_be_leased()
    {
        var name = await BackUp("first");
        await BackUp("second");
        BackupException? refused = null;
        Prune(new FaultyFileSystem(_cluster.Disk)
        {
            Plan = call =>
            {
                if (call.Operation == FileOperation.Delete && call.Path == _cluster.Folder.ManifestPath(name))
                    refused = Assert.Throws<BackupException>(() => BackupLease.Take(_cluster.Folder, name));
                return Fault.None;
            },
        });
        Assert.Contains("is being removed", refused?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_is_read_without_protection_where_it_cannot_be_locked()
    {
        var name = await BackUp("first");
        var files = new FaultyFileSystem(_cluster.Disk)
        {
            Plan = call => call.Operation == FileOperation.Lock ? Fault.IOError : Fault.None,
        };
        using var lease = BackupLease.Take(BackupFolder.Open(DiskCluster.FolderPath, files), name: null);
        Assert.Equal(name, lease.Name);
        Assert.NotNull(lease.Problem);
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public void On_disk_a_shared_lock_needs_no_write_access_and_excludes_only_the_exclusive_lock()
    {
        var files = RealFileSystem.Instance;
        var path = Path.Combine(_cluster.Nodes[0].Path, "manifest.json");
        File.WriteAllText(path, "");
        File.SetUnixFileMode(path, UnixFileMode.UserRead);
        using (files.LockShared(path))
        using (files.LockShared(path))
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            Assert.Throws<StoreLockedException>(() => files.Lock(path));
        }
        using (files.Lock(path)) Assert.Throws<StoreLockedException>(() => files.LockShared(path));
    }

    /// <summary>The compaction gives each backup a table of its own.</summary>
    private async Task<string> BackUp(string value)
    {
        _cluster.Put("k", value);
        _cluster.Nodes[0].Data.Store.Compact();
        return (await _cluster.Backup()).Manifest.Name;
    }

    private PruneResult Prune(IFileSystem? files = null)
    {
        using var writer = BackupWriter.Open(DiskCluster.FolderPath, _cluster.Ring.Cluster, files ?? _cluster.Disk);
        return writer.Prune(keep: 1);
    }
}
