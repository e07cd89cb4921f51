using System.Text;
using KvStore.Backups.Full;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>Tests the contents of a backup folder after crashes, corruption and pruning.</summary>
public sealed class BackupFolderSpec
{
    private const string Files = $"{DiskCluster.FolderPath}/files";

    [Fact]
    public async Task After_a_kill_or_a_power_cut_at_any_step_every_backup_is_intact_and_the_next_one_is_made()
    {
        using var cluster = new DiskCluster(1);
        var disk = cluster.Disk;
        var had = 0;
        var crashes = new List<(MemoryFileSystem Disk, int Had)>();
        var watched = new FaultyFileSystem(disk)
        {
            Done = call =>
            {
                if (call.Changes)
                    crashes.AddRange((disk.Clone(), had), (disk.AfterCrash(new CrashPlan(0.5, 64, crashes.Count)), had));
            },
        };
        foreach (var value in new[] { "old", "new" })
        {
            cluster.Put("k", value);
            cluster.Nodes[0].Data.Store.Compact();
            await cluster.Backup(keep: 1, disk: watched);
            crashes.Add((disk.AfterCrash(new CrashPlan(0, 64, 0)), had = 1));
        }
        foreach (var crash in crashes)
        {
            cluster.Disk = crash.Disk;
            if (crash.Had > 0) Assert.NotEmpty(cluster.Folder.Names());
            if (BackupFolder.IsAt(DiskCluster.FolderPath, crash.Disk)) Assert.Empty(cluster.Verify().Damaged);
            var next = await cluster.Backup(new BackupOptions(cluster.Time) { IsQuick = true }, keep: 1);
            Assert.Equal(["new"], cluster.Values("k"));
            Assert.Equal(next.Manifest.Files.Select(file => file.StoredAs).Order(), crash.Disk.List(Files).Order());
        }
    }

    [Fact]
    public async Task A_full_disk_leaves_the_earlier_backup_as_it_is()
    {
        using var cluster = new DiskCluster(1);
        await cluster.Backup();
        cluster.Put("k", new string('x', 100_000));
        cluster.Disk.CapacityBytes = 50_000;
        await Assert.ThrowsAsync<DiskFullException>(() => cluster.Backup(keep: 1));
        Assert.True(Assert.Single(cluster.Verify().Backups).IsSound);
    }

    [Fact]
    public async Task Damage_to_any_file_is_named_with_its_backups_costs_one_copy_and_is_repaired_by_the_next_backup()
    {
        using var cluster = new DiskCluster(3);
        var first = (await cluster.Backup()).Manifest;
        cluster.Put("k", "v");
        var second = (await cluster.Backup()).Manifest;
        foreach (var file in second.Files)
        {
            cluster.Disk.FlipBit(cluster.Folder.PathOf(file), 3);
            var found = cluster.Verify();
            Assert.Equal((cluster.Folder.PathOf(file), file.Node), (Assert.Single(found.Damaged).Path, found.Damaged[0].Node));
            Assert.Equal(first.Files.Contains(file) ? [first.Name, second.Name] : [second.Name], found.Damaged[0].Backups);
            Assert.All(found.Backups, backup => Assert.True(backup is { IsRestorable: true, Coverage.Doubts: [] }));
            cluster.Disk.FlipBit(cluster.Folder.PathOf(file), 3);
        }
        var tables = first.Copies.Select(copy => cluster.Folder.PathOf(copy.Files[0])).ToList();
        cluster.Disk.Delete(tables[0]);
        cluster.Disk.Put(tables[1], []);
        Assert.All(cluster.Verify().Backups, backup => Assert.True(backup is { IsRestorable: true, Coverage.Doubts: [_] }));
        cluster.Disk.FlipBit(tables[2], 3);
        Assert.All(cluster.Verify().Backups, backup => Assert.False(backup.IsRestorable));
        await cluster.Backup();
        Assert.Empty(cluster.Verify().Damaged);
    }

    [Fact]
    public async Task A_manifest_with_a_wrong_byte_is_refused_and_its_files_are_kept()
    {
        using var cluster = new DiskCluster(1);
        cluster.Put("k", "old");
        var name = (await cluster.Backup()).Manifest.Name;
        var path = cluster.Folder.ManifestPath(name);
        for (var at = 0; at < cluster.Disk.LengthOf(path); at += at < 100 ? 1 : 61)
        {
            cluster.Disk.FlipBit(path, 8 * at + at % 8);
            Assert.Throws<BackupException>(() => cluster.Folder.Read(name));
            cluster.Disk.FlipBit(path, 8 * at + at % 8);
        }
        cluster.Disk.FlipBit(path, 0);
        cluster.Put("k", "new");
        await cluster.Backup(keep: 1);
        Assert.Equal(path, Assert.Single(cluster.Verify().Damaged).Path);
        cluster.Disk.FlipBit(path, 0);
        Assert.Equal(["old"], cluster.Values("k", name));
        cluster.Disk.Put(path, Encoding.UTF8.GetBytes("""{"format":2}"""));
        Assert.EndsWith(
            "Use the release that wrote it.", Assert.Throws<BackupException>(() => cluster.Folder.Read(name)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_huge_manifest_is_refused_without_being_buffered()
    {
        const string name = "20260131-020000";
        var folder = new BackupFolder(Directory.CreateTempSubdirectory("kv-test-").FullName, RealFileSystem.Instance);
        try
        {
            Directory.CreateDirectory(folder.ManifestsPath);
            using (var file = File.Create(folder.ManifestPath(name))) file.SetLength(BackupFolder.MaxDocumentBytes + 1);
            var before = GC.GetAllocatedBytesForCurrentThread();
            var refusal = Assert.Throws<BackupException>(() => folder.Read(name));

            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 32 << 20);
            Assert.Contains("too large", refusal.Message, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder.Path, recursive: true);
        }
    }

    [Fact]
    public async Task A_manifest_has_the_whole_ring_with_its_buckets_and_a_move()
    {
        using var cluster = new DiskCluster(2);
        var name = BucketName.Create("carts");
        var ring = cluster.Ring.Next();
        var quorum = Quorum.Create(3, 1, 3, pr: 1, pw: 2, dw: 3, sloppy: false);
        var create = new BucketChange.Create(name, BucketPolicy.LastWriterWins, quorum, TimeSpan.FromSeconds(1.5))
        {
            Placement = KeyPlacement.Together,
        };
        foreach (var change in new BucketChange[] { create, new BucketChange.Drop(name), create })
            Assert.Null(RingSteps.ChangeBucket(ring!, change, out ring));
        Assert.Null(RingPlanner.Plan(ring!, [new RingChange.Leave(cluster.Nodes[1].Id)], null, out var plan));
        cluster.Ring = plan!.Next;
        await cluster.Backup();
        Assert.True(cluster.Folder.Read().Ring.IsSameAs(cluster.Ring));
    }

    [Fact]
    public async Task Pruning_never_replaces_the_last_complete_backup_with_doubtful_ones()
    {
        using var cluster = new DiskCluster(3);
        await cluster.Backup();
        var sure = await cluster.Backup();
        cluster.Nodes[0].IsAway = cluster.Nodes[1].IsAway = true;
        var risky = new BackupOptions(cluster.Time) { AcceptsGaps = true };
        await cluster.Backup(risky, keep: 1);
        var last = await cluster.Backup(risky, keep: 1);
        Assert.Equal([sure.Manifest.Name, last.Manifest.Name], cluster.Folder.Names());
        Assert.Empty(cluster.Verify().Damaged);
    }

    [Theory]
    [InlineData(DiskCluster.FolderPath, "Give each cluster its own folder.")]
    [InlineData("/safe", "contains files that are not backups")]
    [InlineData("/safe/notes.txt", "is a file")]
    public async Task A_folder_that_is_used_for_something_else_is_refused_unchanged(string path, string words)
    {
        using var cluster = new DiskCluster(1);
        await cluster.Backup();
        cluster.Disk.Put("/safe/notes.txt", []);
        var watched = new FaultyFileSystem(cluster.Disk) { Done = call => Assert.False(call.Changes) };
        Assert.Contains(
            words, Assert.Throws<BackupException>(() => BackupWriter.Open(path, new ClusterId(7, 7), watched)).Message,
            StringComparison.Ordinal);
    }
}
