using System.Globalization;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Releases;
using KvStore.Storage;

namespace KvStore.Compatibility;

/// <summary>
/// The files of releases 0.3.0 and later contain what the upgrade tests rely on. What a kill interrupts differs between runs of
/// the scripts that write them, so regenerated files may fail here.
/// </summary>
public sealed class StoredContentsSpec : IDisposable
{
    private static readonly string[] CommonKinds =
    [
        "string", "counter", "hash", "list", "set", "zset", "stream", "tombstone", "page", "hint", "strong key", "strong page",
        "item", "index entry", "stream record", "intent", "undelivered commit", "event", "snapshot", "tag",
    ];

    private static readonly string[] SloppyReservations = ["undecided reservation", "committed reservation"];

    private static readonly string[] ThirdKinds = [.. CommonKinds, .. SloppyReservations];

    private static readonly string[] FourthKinds =
    [
        .. CommonKinds, "array", "touch", "projection position", "unfinished import", "continuous backup", "decision",
    ];

    private static readonly string[] PreparedParts = ["undecided prepared part", "committed prepared part"];

    private static readonly string[] StrongReservations = ["undecided strong reservation", "committed strong reservation"];

    private static readonly string[] Indexes = ["name index entry", "leaf index entry"];

    private static readonly string[] LargePartitionKinds = [.. Indexes, "tree mark"];

    private readonly string _directory = Directory.CreateTempSubdirectory("kv-stored-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_killed_node_has_every_kind_of_data_and_open_transactions(int node) =>
        Assert.Empty(ThirdKinds.Except(KindsOf(StoredCluster.Third, node)));

    /// <summary>Node 2 is in the preferred site. It led every partition, so only it has hints.</summary>
    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public void The_leading_node_has_every_kind_of_data(string release) =>
        Assert.Empty(FourthKinds.Except(KindsOf(StoredCluster.Of(release), 2)));

    /// <summary>Node 1 and the leader are a majority, so each decision that node 1 has accepted is chosen.</summary>
    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public void The_following_node_has_parts_of_committed_and_of_undecided_transactions(string release) =>
        Assert.Empty(PreparedParts.Concat(StrongReservations).Except(KindsOf(StoredCluster.Of(release), 1)));

    [Fact]
    public void The_joining_node_has_an_image_that_it_does_not_serve_yet() =>
        Assert.Contains("image mark", KindsOf(StoredCluster.Moving, 5));

    [Fact]
    public void A_node_of_the_moving_cluster_has_the_indexes_and_the_saved_tree_of_a_large_partition() => Assert.Contains(
        Enumerable.Range(1, 4), node => !LargePartitionKinds.Except(KindsOf(StoredCluster.Moving, node)).Any());

    [Fact]
    public void The_backup_of_the_moving_cluster_is_intact_and_has_a_ring_change_in_flight()
    {
        StoredCluster.Moving.UnpackBackupTo(_directory);
        var folder = BackupFolder.Open(_directory);
        Assert.Empty(BackupVerification.Run(folder, folder.Names()).Damaged);
        Assert.True(folder.Read().Ring.IsChanging);
    }

    [Fact]
    public void The_backup_of_the_bulk_import_is_intact_and_has_the_indexes_of_a_large_partition()
    {
        StoredCluster.Moving.UnpackImportTo(_directory);
        var folder = BackupFolder.Open(_directory);
        Assert.Empty(BackupVerification.Run(folder, folder.Names()).Damaged);
        Assert.Empty(Indexes.Except(KindsOf(folder, folder.Read())));
    }

    [Theory]
    [InlineData("0.1.0", 1)]
    [InlineData("0.3.0, joining", 4)]
    [InlineData("0.5.0, joining", 5)]
    public void A_join_at_an_old_version_was_killed_with_partitions_waiting_moving_and_moved(string release, int version)
    {
        using var cluster = StoredDirectories.Of(StoredCluster.Of(release)).Open();
        var ring = cluster.Nodes.Select(node => node.Ring!).MaxBy(one => one.Epoch)!;
        Assert.Equal(version, ring.Level);
        Assert.Contains(MovePhase.Waiting, ring.Phases);
        Assert.Contains(ring.Phases, phase => phase is MovePhase.WriteBothReadOld or MovePhase.WriteBothReadNew);
        Assert.Contains(MovePhase.Done, ring.Phases);
    }

    [Fact]
    public void The_backup_of_the_join_at_version_5_has_the_ring_change_in_flight()
    {
        StoredCluster.Of("0.5.0, joining").UnpackBackupTo(_directory);
        Assert.True(BackupFolder.Open(_directory).Read() is { Ring: { IsChanging: true, Level: 5 }, Copies.Count: 4 });
    }

    [Fact]
    public void The_node_that_ran_alone_has_sloppy_reservations() =>
        Assert.Empty(SloppyReservations.Except(KindsOf(StoredCluster.Sloppy, 1)));

    [Fact]
    public void The_backup_is_intact_and_has_every_kind_of_data_and_the_accounts()
    {
        StoredCluster.Third.UnpackBackupTo(_directory);
        var folder = BackupFolder.Open(_directory);
        Assert.Empty(BackupVerification.Run(folder, folder.Names()).Damaged);

        var backup = folder.Read();
        Assert.Equal(4, backup.Ring.Level);
        Assert.Equal(["former", "root", "shop"], backup.Ring.Accounts.Accounts.Select(account => account.Name));
        Assert.Empty(ThirdKinds.Except(KindsOf(folder, backup)));
    }

    [Theory]
    [InlineData("0.4.0", 5)]
    [InlineData("0.5.0", ClusterVersion.V6)]
    public void A_backup_with_sites_is_intact_and_has_every_kind_of_data_and_the_rules_and_limits(string release, int version)
    {
        StoredCluster.Of(release).UnpackBackupTo(_directory);
        var folder = BackupFolder.Open(_directory);
        Assert.Empty(BackupVerification.Run(folder, folder.Names()).Damaged);

        var backup = folder.Read();
        Assert.Equal(version, backup.Ring.Level);
        Assert.NotNull(backup.Cut);
        Assert.Equal("b a c", string.Join(' ', backup.Ring.Sites));
        Assert.NotNull(backup.Ring.Accounts.Accounts.Single(account => account.Name == "clerk").Rights.Commands);
        var cache = backup.Ring.Buckets.Find(BucketName.Create("cache"))!;
        Assert.Equal((64L << 10, WhenFull.Evict), (cache.MaxBytes, cache.WhenFull));

        // The checkpoints precede the cut, so only the logs tell which of their transactions are committed in the backup.
        var kinds = KindsOf(folder, backup).ToList();
        Assert.Empty(FourthKinds.Except(kinds));
        Assert.NotEmpty(PreparedParts.Intersect(kinds));
        Assert.NotEmpty(StrongReservations.Intersect(kinds));
    }

    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public void The_continuous_backup_is_intact_and_only_its_logs_reach_the_time_of_the_answers(string release)
    {
        var stored = StoredCluster.Of(release);
        stored.UnpackContinuousBackupTo(_directory);
        var folder = BackupFolder.Open(_directory);
        Assert.Empty(BackupVerification.Run(folder, folder.Names()).Damaged);
        Assert.Empty(ArchiveVerification.Run(folder).Damaged);

        var catalog = folder.ReadCatalog();
        var interval = Assert.Single(catalog.Intervals);
        var answeredAt = DateTimeOffset.Parse(stored.AnsweredAt, CultureInfo.InvariantCulture);
        Assert.InRange(answeredAt, interval.From.Time, interval.To.Time);
        Assert.Equal(stored.Nodes, catalog.Runs.Count(run => !run.IsClosed));
        Assert.DoesNotContain("unfinished import", KindsOf(folder, folder.Read()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_migration_has_imported_only_some_partitions(int node)
    {
        var counts = KindsOf(StoredCluster.Migrating, node).CountBy(kind => kind).ToDictionary();
        Assert.InRange(counts["migrated partition"], 1, 63);
        Assert.InRange(counts["strong key"], 1, counts["register"] / 2);
    }

    private static IEnumerable<string> KindsOf(BackupFolder folder, BackupManifest backup) => backup.Copies.SelectMany(copy =>
    {
        using var store = folder.OpenCopy(copy);
        return StoredKinds.In(store);
    });

    private List<string> KindsOf(StoredCluster stored, int node)
    {
        stored.UnpackTo(_directory);
        using var store = LsmStore.Open(
            Path.Combine(_directory, $"{node}", "data"), new EngineOptions { CreateIfMissing = false, ReserveBytes = 0 });
        return StoredKinds.In(store);
    }
}
