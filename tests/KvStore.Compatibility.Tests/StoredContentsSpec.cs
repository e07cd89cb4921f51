using KvStore.Core.Placement;
using KvStore.Data.Backups;
using KvStore.Releases;
using KvStore.Storage;

namespace KvStore.Compatibility;

/// <summary>
/// The files of release 0.3.0 contain what the upgrade tests rely on. What a kill interrupts differs between runs of the scripts
/// that write them, so regenerated files may fail here.
/// </summary>
public sealed class StoredContentsSpec : IDisposable
{
    private static readonly string[] Kinds =
    [
        "string", "counter", "hash", "list", "set", "zset", "stream", "tombstone", "page", "hint", "strong key", "strong page",
        "item", "index entry", "stream record", "intent", "undelivered commit", "event", "snapshot", "tag",
        "undecided reservation", "committed reservation",
    ];

    private readonly string _directory = Directory.CreateTempSubdirectory("kv-stored-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_killed_node_has_every_kind_of_data_and_open_transactions(int node) =>
        Assert.Empty(Kinds.Except(KindsOf(StoredCluster.Third, node)));

    [Fact]
    public void The_backup_is_intact_and_has_every_kind_of_data_and_the_accounts()
    {
        StoredCluster.Third.UnpackBackupTo(_directory);
        var folder = BackupFolder.Open(_directory);
        Assert.Empty(BackupVerification.Run(folder, folder.Names()).Damaged);

        var backup = folder.Read();
        Assert.Equal(ClusterVersion.V4, backup.Ring.Level);
        Assert.Equal(["former", "root", "shop"], backup.Ring.Accounts.Accounts.Select(account => account.Name));
        Assert.Empty(Kinds.Except(backup.Copies.SelectMany(copy =>
        {
            using var store = folder.OpenCopy(copy);
            return StoredKinds.In(store);
        })));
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

    private List<string> KindsOf(StoredCluster stored, int node)
    {
        stored.UnpackTo(_directory);
        using var store = LsmStore.Open(
            Path.Combine(_directory, $"{node}", "data"), new EngineOptions { CreateIfMissing = false, ReserveBytes = 0 });
        return StoredKinds.In(store);
    }
}
