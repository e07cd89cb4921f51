using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Cli.Backups.Restore;

namespace KvStore.Cli.Backups;

/// <summary>Copying, moving or deleting a folder harms no other backup, and hides no stall.</summary>
public sealed class MovedFolderSpec : IDisposable
{
    private const string Name = "follow-a";

    private static readonly Moment Last = new(1, DateTimeOffset.UnixEpoch.AddDays(1));
    private static readonly Catalog Followed = new() { Reader = Name, Place = "/a", Intervals = [new(Last, Last)] };

    private readonly FollowedCluster _cluster = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("kv-test-").FullName;

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_follower_whose_folder_is_gone_says_so_and_withdraws_its_times()
    {
        await _cluster.Round("a", rounds: 2);
        foreach (var name in _cluster.Disk.List("/archive")) _cluster.Disk.Delete($"/archive/{name}");

        var lost = await Assert.ThrowsAsync<DestinationLostException>(() => _cluster.Follower.Run(CancellationToken.None));
        Assert.StartsWith("/archive was deleted, moved", lost.Message, StringComparison.Ordinal);
        Assert.Null(_cluster.Reported.RestorableThrough);
    }

    [Fact]
    public async Task A_deleted_catalog_is_written_again()
    {
        var first = await _cluster.Round("a", rounds: 2);
        _cluster.Disk.Delete($"/archive/{Catalog.Name}");
        await _cluster.Round("b");

        Assert.Equal("a a a", _cluster.ValuesAt(first));
    }

    [Fact]
    public async Task A_lost_catalog_is_damage_that_no_follower_hides()
    {
        await _cluster.Round("a", rounds: 2);
        await _cluster.Round("b");
        var folder = _cluster.Folder;
        _cluster.Disk.Delete($"/archive/{Catalog.Name}");

        Assert.Equal(BackupFolder.Missing, Assert.Single(ArchiveVerification.Run(folder).Damaged).Problem);
        var refusal = Assert.Throws<BackupException>(() => RequestedCut.Of(folder, backup: null, at: null, acceptsRisk: false));
        Assert.Contains("--backup NAME", refusal.Message, StringComparison.Ordinal);
        Assert.NotNull(RequestedCut.Of(folder, folder.Find(null), at: null, acceptsRisk: false));

        Assert.Equal(BackupFolder.Missing, Assert.Throws<BackupException>(() => _cluster.Restart()).Detail);
        Assert.Single(ArchiveVerification.Run(folder).Damaged);

        foreach (var chunk in folder.Objects.List(LogIndex.Folder).ToList())
            _cluster.Disk.Delete($"/archive/{LogIndex.Folder}/{chunk}");
        _cluster.Restart();
        Assert.Equal("c c c", _cluster.ValuesAt(await _cluster.Round("c", rounds: 2)));
        Assert.Empty(ArchiveVerification.Run(_cluster.Folder).Damaged);
    }

    [Fact]
    public async Task A_folder_without_logs_needs_no_catalog()
    {
        await _cluster.BackUpOnce();
        _cluster.Disk.CreateDirectory($"/archive/{LogIndex.Folder}");

        Assert.Empty(ArchiveVerification.Run(_cluster.Folder).Damaged);
        Assert.NotNull(RequestedCut.Of(_cluster.Folder, backup: null, at: null, acceptsRisk: false));
    }

    [Fact]
    public void A_writer_changes_nothing_in_another_backup_that_has_taken_its_path()
    {
        if (OperatingSystem.IsWindows()) return;
        var path = $"{_directory}/backup";
        using var writer = BackupWriter.Open(path, _cluster.Ring.Cluster, id: "first");
        writer.BeginFollowing(Name);
        Directory.Move(path, $"{_directory}/moved");
        Assert.True(new FollowedFolder(path).MayBeginAgain(Name));
        using var other = BackupWriter.Open(path, _cluster.Ring.Cluster, id: "second");
        other.BeginFollowing("follow-b");
        var file = $"files/{_cluster.Nodes[0].Id}-{Checksum.Of([])}";
        other.Folder.Objects.Put(file, []);

        Assert.Throws<DestinationLostException>(() => writer.Commit(catalog => catalog));
        Assert.Throws<DestinationLostException>(() => writer.Prune(keep: 1));
        Assert.Equal("follow-b", other.Folder.ReadCatalog().Reader);
        Assert.NotNull(other.Folder.Objects.Find(file));
        Assert.False(new FollowedFolder(path).MayBeginAgain(Name));
        Assert.False(new FollowedFolder($"{_directory}/unmounted/backup").MayBeginAgain(Name));
    }

    [Theory]
    [InlineData("volume")]
    [InlineData("volume/backup")]
    public void A_follower_does_not_begin_again_on_the_disk_beneath_its_volume(string path)
    {
        var volume = RealPath.Of(Directory.CreateDirectory($"{_directory}/volume").FullName);
        List<string> mounted = [Path.GetPathRoot(volume)!, volume];
        var folder = new FollowedFolder(Path.GetFullPath($"{_directory}/{path}"), () => mounted);
        Assert.True(folder.MayBeginAgain(Name));

        mounted.Remove(volume);

        Assert.False(folder.MayBeginAgain(Name));
    }

    [Fact]
    public void A_link_to_a_folder_is_no_copy_of_it()
    {
        if (OperatingSystem.IsWindows()) return;
        using (var writer = BackupWriter.Open($"{_directory}/backup", _cluster.Ring.Cluster)) writer.BeginFollowing(Name);
        Directory.CreateSymbolicLink($"{_directory}/link", "backup");
        var copy = Directory.CreateDirectory($"{_directory}/copy").FullName;
        foreach (var file in Directory.GetFiles($"{_directory}/backup")) File.Copy(file, $"{copy}/{Path.GetFileName(file)}");

        Assert.False(IsCopy(BackupFolder.Open($"{_directory}/link")));
        Assert.True(IsCopy(BackupFolder.Open(copy)));

        static bool IsCopy(BackupFolder folder)
        {
            var isStillAt = FollowerNames.LookBeside(folder, writer: null, place => BackupFolder.Open(place).ReadCatalog());
            var names = new FollowerNames(new Dictionary<string, DateTimeOffset?>(), isStillAt);
            return names.IsCopy(folder.ReadCatalog(), folder.Path);
        }
    }

    [Theory]
    [InlineData("/a", false, 0, true)]
    [InlineData("/moved", false, 0, true)]
    [InlineData("/copy", true, 0, false)]
    [InlineData("/a", false, 5, false)]
    public void An_archive_keeps_its_name_unless_the_original_exists_or_has_gone_on(
        string place, bool originalExists, int secondsAhead, bool keepsName)
    {
        var names = Names(Last.Time.AddSeconds(secondsAhead), originalExists);

        Assert.Equal(keepsName, names.Choose(Followed, place, derived: Name, Guid.Empty).Name == Name);
        Assert.Equal(!keepsName, names.IsCopy(Followed, place));
    }

    [Fact]
    public void A_new_archive_takes_the_name_of_an_earlier_one_at_its_path_only_if_that_is_known_to_be_lost()
    {
        var inUse = Names(Last.Time, originalExists: false);
        Assert.NotEqual(Name, inUse.Choose(Catalog.Empty, "/a", Name, Guid.Empty).Name);
        var lost = Names(DateTimeOffset.UnixEpoch, originalExists: false);
        Assert.Equal(Name, lost.Choose(Catalog.Empty, "/a", Name, Guid.Empty).Name);
    }

    [Fact]
    public async Task Under_a_new_name_a_follower_takes_a_base_and_leaves_the_former_name_alone()
    {
        var first = await _cluster.Round("a", rounds: 2);
        var original = _cluster.Reported;
        _cluster.Writer.BeginFollowing("follow-copy");
        _cluster.Restart();
        var later = await _cluster.Round("b", rounds: 3);

        Assert.Equal("a a a", _cluster.ValuesAt(first));
        Assert.Equal("b b b", _cluster.ValuesAt(later));
        Assert.Equal(original, _cluster.Nodes[^1].Data.Followers.Find(original.Name));
    }

    private static FollowerNames Names(DateTimeOffset reported, bool originalExists) =>
        new(new Dictionary<string, DateTimeOffset?> { [Name] = reported }, (_, _) => originalExists);
}
