using KvStore.Backups.Full;
using KvStore.Releases;

namespace KvStore.Cli.Backups;

/// <summary>A follower continues the folder that release 0.3.0 wrote.</summary>
[Trait("Run", "Release")]
public sealed class ContinuedFolderSpec : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("kv-test-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_earlier_backup_stays_intact_until_it_is_older_than_the_window()
    {
        StoredCluster.Third.UnpackBackupTo(_directory);
        var old = BackupFolder.Open(_directory).Read();
        using var cluster = new FollowedCluster(id: old.Ring.Cluster);
        foreach (var file in Directory.GetDirectories(_directory).SelectMany(folder => Directory.GetFiles(folder)))
            cluster.Disk.Put($"/archive/{Path.GetRelativePath(_directory, file)}", await File.ReadAllBytesAsync(file));
        cluster.Time.SetUtcNow(DateTimeOffset.FromUnixTimeSeconds(old.BegunAt.ToUnixTimeSeconds()));
        cluster.Restart();

        Assert.Equal("a a a", cluster.ValuesAt(await cluster.Round("a", rounds: 2)));
        Assert.True(Assert.Single(BackupVerification.Run(cluster.Folder, [old.Name]).Backups).IsSound);

        cluster.Time.Advance(TimeSpan.FromDays(8));
        await cluster.Round("b", rounds: 2);
        Assert.DoesNotContain(old.Name, cluster.Folder.Names());
    }
}
