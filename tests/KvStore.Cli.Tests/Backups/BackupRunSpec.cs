using System.Buffers.Binary;
using KvStore.Backups.Full;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage.Format;
using KvStore.Storage.Repairs;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>
/// A backup contains every write acknowledged before it, whatever the cluster does meanwhile, or reports that it may not.
/// </summary>
public sealed class BackupRunSpec
{
    private static readonly string Large = new('x', 20_000);

    [Fact]
    public async Task A_backup_succeeds_although_full_disks_drop_the_logs_that_take_space()
    {
        using var cluster = new DiskCluster(3);
        cluster.Put("k", "v");
        cluster.BeforeCutStep = node => node.Data.Store.Feed.Retention.TryFreeSpace();

        await cluster.Backup();

        Assert.Equal(["v", "v", "v"], await cluster.ValuesAtCut("k"));
    }

    [Fact]
    public async Task A_backup_whose_logs_are_dropped_names_the_full_disk_as_a_cause()
    {
        using var cluster = new DiskCluster(3);
        cluster.BeforeCutStep = node => node.Data.Store.Feed.Retention.Remove(_ => true);

        var refusal = await Assert.ThrowsAsync<BackupException>(() => cluster.Backup());

        Assert.Contains("Its disk is full", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_backup_reads_only_new_files_and_each_backup_keeps_its_own_snapshot()
    {
        using var cluster = new DiskCluster(3);
        cluster.Put("k", Large);
        var first = await cluster.Backup();
        cluster.Put("k", "new");
        var second = await cluster.Backup();
        Assert.InRange(second.CopiedBytes, 1, first.CopiedBytes / 10);
        Assert.DoesNotContain(cluster.Summed, CheckpointStore.IsTable);
        Assert.Equal([Large, Large, Large], cluster.Values("k", first.Manifest.Name));
        Assert.Equal(["new", "new", "new"], cluster.Values("k"));
    }

    [Fact]
    public async Task A_backup_reads_only_the_manifests_back_to_the_newest_copy_of_each_node()
    {
        using var cluster = new DiskCluster(3);
        cluster.Put("k", Large);
        await cluster.Backup();
        var whole = (await cluster.Backup()).Manifest;
        cluster.Nodes[0].IsAway = true;
        var newest = (await cluster.Backup()).Manifest;
        var read = new HashSet<string>();
        var watched = new FaultyFileSystem(cluster.Disk) { Done = call => read.Add(call.Path) };

        using var writer = BackupWriter.Open(DiskCluster.FolderPath, cluster.Ring.Cluster, watched);

        Assert.Equal(
            [whole.Name, newest.Name], writer.Folder.Names().Where(name => read.Contains(writer.Folder.ManifestPath(name))));
        Assert.All(
            whole.Files.Where(file => CheckpointStore.IsTable(file.Name)),
            file => Assert.Equal(file.Sha256, writer.KnownChecksum(file.Node, new(file.Name, file.Bytes, file.WrittenAt))));
    }

    [Fact]
    public async Task The_tables_of_a_backup_that_has_no_manifest_are_not_copied_again()
    {
        using var cluster = new DiskCluster(1);
        cluster.Put("k", Large);
        var first = await cluster.Backup();
        cluster.Disk.Delete(cluster.Folder.ManifestPath(first.Manifest.Name));

        Assert.InRange((await cluster.Backup()).CopiedBytes, 0, first.CopiedBytes / 10);
        Assert.Equal([Large], cluster.Values("k"));
    }

    [Fact]
    public async Task A_partial_table_that_was_damaged_between_two_runs_is_copied_again()
    {
        const string partial = $"{DiskCluster.FolderPath}/partial";
        using var cluster = new DiskCluster(1);
        cluster.Put("k", Large);
        cluster.BeforeRead = (node, offset) => node.IsAway = offset == 8_000;
        await Assert.ThrowsAsync<BackupException>(() => cluster.Backup(new(cluster.Time) { BytesPerSecond = 10_000 }));
        cluster.BeforeRead = null;
        cluster.Nodes[0].IsAway = false;
        cluster.Disk.FlipBit($"{partial}/{Assert.Single(cluster.Disk.List(partial))}", 40_000);

        await cluster.Backup();

        Assert.Equal([Large], cluster.Values("k"));
    }

    [Fact]
    public async Task A_hint_is_backed_up_whenever_it_is_delivered_during_the_cut()
    {
        using var cluster = new DiskCluster(4);
        var primary = cluster.Nodes[0];
        var fallback = cluster.Nodes[3];
        // Each node takes a checkpoint, reports its position and seals its log.
        for (var moment = 0; moment < 3 * cluster.Nodes.Length; moment++)
        {
            var key = $"k{moment}";
            var until = moment;
            fallback.KeepFor(primary, key, "kept");
            cluster.BeforeCutStep = _ =>
            {
                if (until-- == 0) fallback.HandOver(primary, key);
            };
            await cluster.Backup();
            Assert.True(until < 0, "the hint was delivered");
            Assert.Contains("kept", await cluster.ValuesAtCut(key));
        }
    }

    [Fact]
    public async Task Data_that_moves_to_a_node_after_its_checkpoint_is_backed_up()
    {
        using var cluster = new DiskCluster(2);
        cluster.Nodes[1].Put("k", "moved");
        cluster.BeforeCutStep = node =>
        {
            if (node != cluster.Nodes[1]) return;
            cluster.BeforeCutStep = null;
            node.HandOver(cluster.Nodes[0], "k");
            cluster.NextEpoch();
        };
        var backup = (await cluster.Backup()).Manifest;
        Assert.Equal(["moved"], await cluster.ValuesAtCut("k"));
        Assert.Equal(cluster.Ring.Epoch, backup.Ring.Epoch);
        Assert.Empty(backup.Away);
    }

    [Fact]
    public async Task A_node_that_stays_with_an_old_ring_is_copied_and_the_backup_has_the_newest_ring()
    {
        using var cluster = new DiskCluster(2);
        cluster.Nodes[1].StaleRing = cluster.Ring;
        cluster.NextEpoch();
        var backup = (await cluster.Backup()).Manifest;
        Assert.Equal(cluster.Ring.Epoch, backup.Ring.Epoch);
        Assert.Empty(backup.Away);
    }

    [Fact]
    public async Task A_backup_from_one_copy_of_three_fails_and_is_marked_doubtful_if_the_risk_is_accepted()
    {
        using var cluster = new DiskCluster(3);
        cluster.Nodes[0].IsAway = true;
        Assert.Empty((await cluster.Backup()).Manifest.Doubts);
        cluster.BeforeRead = (node, _) => node.IsAway = node == cluster.Nodes[1];
        cluster.Put("k", "v");
        Assert.Contains(
            "It is switched off.", (await Assert.ThrowsAsync<BackupException>(() => cluster.Backup())).Message,
            StringComparison.Ordinal);
        Assert.Single(cluster.Folder.Names());
        await cluster.Backup(new BackupOptions(cluster.Time) { AcceptsGaps = true });
        Assert.Equal(
            ["There are too few copies of 64 partitions of bucket default: confirmed writes may be missing."],
            cluster.Folder.Read().Doubts);
    }

    [Fact]
    public async Task Without_a_complete_primary_of_a_partition_nothing_is_copied()
    {
        using var cluster = new DiskCluster(1);
        cluster.Nodes[0].Data.Store.Put(DataKeys.Meta(DiskCluster.Partition), ReplicaMetaCodec.Write(ReplicaMeta.ToBeFilled));
        var refused = await Assert.ThrowsAsync<BackupException>(() => cluster.Backup());
        Assert.StartsWith(
            "no backup was made. There is no complete copy of 1 partition of bucket default.", refused.Message,
            StringComparison.Ordinal);
        Assert.Empty(cluster.Summed);
    }

    [Fact]
    public async Task With_the_risk_accepted_a_partition_without_a_copy_does_not_prevent_saving_the_others()
    {
        using var cluster = new DiskCluster(1);
        cluster.Nodes[0].Data.Store.Put(DataKeys.Meta(DiskCluster.Partition), ReplicaMetaCodec.Write(ReplicaMeta.ToBeFilled));
        await cluster.Backup(new BackupOptions(cluster.Time) { AcceptsGaps = true });
        Assert.Equal(["There is no complete copy of 1 partition of bucket default."], cluster.Folder.Read().Doubts);
    }

    [Fact]
    public async Task A_table_that_is_damaged_at_its_node_does_not_get_into_a_backup()
    {
        using var cluster = new DiskCluster(3);
        var node = cluster.Nodes[0];
        node.Data.Store.Flush();
        // The damage is in the second block: the node reads the first itself, and would refuse the checkpoint.
        cluster.Put("a", Large);
        cluster.Put("k", Large);
        node.Data.Store.Flush();
        var table = Directory.GetFiles(node.Path, "*.sst").Max()!;
        var bytes = await File.ReadAllBytesAsync(table);
        bytes[Large.Length * 3 / 2] ^= 1;
        await File.WriteAllBytesAsync(table, bytes);
        Assert.StartsWith(
            $"Its file {Path.GetFileName(table)} is damaged.", (await cluster.Backup()).Away[node.Id], StringComparison.Ordinal);
        Assert.Equal([Large, Large], cluster.Values("k"));
    }

    [Fact]
    public async Task Verification_finds_a_block_that_was_malformed_before_its_checksum_was_computed()
    {
        using var cluster = new DiskCluster(1);
        var node = cluster.Nodes[0];
        node.Data.Store.Flush();
        cluster.Put("a", Large);
        cluster.Put("k", Large);
        node.Data.Store.Flush();
        SpoilSecondBlock(Directory.GetFiles(node.Path, "*.sst").Max()!);
        await cluster.Backup();

        Assert.Equal("its node wrote it with inconsistent entries", Assert.Single(cluster.Verify().Damaged).Problem);
    }

    [Fact]
    public async Task A_backup_resumes_in_the_middle_of_a_file_and_keeps_its_rate()
    {
        using var cluster = new DiskCluster(1);
        var slow = new BackupOptions(cluster.Time) { BytesPerSecond = 10_000 };
        cluster.Put("k", Large);
        cluster.BeforeRead = (node, offset) => node.IsAway = offset == 8_000;
        await Assert.ThrowsAsync<BackupException>(() => cluster.Backup(slow));
        cluster.BeforeRead = null;
        cluster.Nodes[0].IsAway = false;
        var progress = (Done: 0L, All: 0L);
        var result = await cluster.Backup(slow with { Progress = (done, all) => progress = (done, all) });
        var checkpointBytes = result.CopiedBytes - Assert.Single(result.Manifest.Copies).Log!.Chunks.Sum(chunk => chunk.Bytes);
        Assert.Equal((checkpointBytes + 8_000, checkpointBytes + 8_000), progress);
        Assert.Equal(checkpointBytes / 10_000.0, result.Took.TotalSeconds, tolerance: 0.1);
        Assert.Equal([Large], cluster.Values("k"));
    }

    private static void SpoilSecondBlock(string path)
    {
        Assert.True(FileNames.TryParse(Path.GetFileName(path), out _, out var number));
        using var table = TableReader.Open(RealFileSystem.Instance, path, number, cache: null);
        var block = TableBlocks.Of(table).ElementAt(1).Location;
        var bytes = File.ReadAllBytes(path);
        var stored = bytes.AsSpan((int)block.Offset);
        stored[..block.Size].Fill(0xFF);
        var checksum = BlockCodec.Checksum(stored[..(block.Size + 1)], number, block.Offset);
        BinaryPrimitives.WriteUInt32LittleEndian(stored[(block.Size + 1)..], checksum);
        File.WriteAllBytes(path, bytes);
    }
}
