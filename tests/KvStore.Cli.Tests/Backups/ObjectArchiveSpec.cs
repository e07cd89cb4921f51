using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;

namespace KvStore.Cli.Backups;

/// <summary>An archive stays intact in storage that has no locks, and whose requests fail.</summary>
public sealed class ObjectArchiveSpec : IDisposable
{
    private readonly MemoryObjects _objects = new();
    private readonly FollowedCluster _cluster;

    public ObjectArchiveSpec() => _cluster = new FollowedCluster(_objects);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_failed_commit_releases_nothing_whether_or_not_it_was_applied_and_the_follower_restarts()
    {
        await _cluster.Round("first", rounds: 2);
        foreach (var (isApplied, restarts) in new[] { (false, false), (false, true), (true, false), (true, true) })
        {
            if (isApplied) _objects.AfterPut = FailCatalog;
            else _objects.BeforePut = FailCatalog;
            await Assert.ThrowsAsync<ArchiveUnavailableException>(() => _cluster.Round("a"));
            _objects.BeforePut = _objects.AfterPut = null;
            foreach (var node in _cluster.Nodes) node.Data.Store.Flush();
            if (restarts) _cluster.Restart();
            Assert.Equal("b b b", _cluster.ValuesAt(await _cluster.Round("b")));
        }
        Assert.Equal((1, 1), (_cluster.Stored.Intervals.Count, _cluster.Folder.Names().Count));

        static void FailCatalog(string name)
        {
            if (name == Catalog.Name) throw new ArchiveUnavailableException("It is away.");
        }
    }

    [Fact]
    public async Task A_paused_pruner_deletes_nothing_that_its_successor_uses_and_commits_nothing_more()
    {
        _cluster.Put("a");
        await _cluster.BackUpOnce();
        _cluster.Nodes[0].IsAway = true;
        await _cluster.BackUpOnce();
        var paused = _cluster.Writer;
        var deletes = _objects.DelayedDeletes = [];
        Assert.Single(paused.Prune(keep: 1).Removed);

        _objects.DelayedDeletes = null;
        _cluster.Nodes[0].IsAway = false;
        _cluster.Restart();
        await _cluster.BackUpOnce();
        deletes.ForEach(_objects.Delete);
        Assert.Throws<WriterReplacedException>(() => paused.Prune(keep: 1));
        Assert.Empty(BackupVerification.Run(_cluster.Folder, _cluster.Folder.Names()).Damaged);
        Assert.Equal("a a a", FollowedCluster.ValuesOf(_cluster.Folder, CutPlan.Of(_cluster.Folder.Read())));
    }

    [Fact]
    public async Task An_interrupted_backup_does_not_upload_its_tables_again()
    {
        _cluster.Put(new string('x', 50_000));
        _objects.AfterPut = name =>
        {
            if (name.StartsWith("backups/", StringComparison.Ordinal)) throw new ArchiveUnavailableException("It is away.");
        };
        await Assert.ThrowsAsync<ArchiveUnavailableException>(_cluster.BackUpOnce);
        Assert.Empty(_cluster.Folder.Names());
        _objects.AfterPut = null;
        _cluster.Restart();
        Assert.InRange((await _cluster.BackUpOnce()).CopiedBytes, 1, 20_000);
        _cluster.Writer.Prune(int.MaxValue);
        Assert.Single(_objects.List("backups"));
    }

    [Fact]
    public async Task A_damaged_catalog_is_reported_and_hides_no_backup()
    {
        await _cluster.Round("a");
        _objects.All[Catalog.Name][^9] ^= 1;
        Assert.Single(ArchiveVerification.Run(_cluster.Folder).Damaged);
        Assert.Equal("a a a", FollowedCluster.ValuesOf(_cluster.Folder, CutPlan.Of(_cluster.Folder.Read())));
    }

    [Fact]
    public async Task Storage_that_ignores_conditions_has_other_contents_or_is_being_followed_is_refused()
    {
        var followed = await _cluster.Round("a", rounds: 2);
        Refused(_objects, "Another kv backup is writing");
        Refused(new MemoryObjects { IgnoresConditions = true }, "ignores conditional writes");
        Refused(new MemoryObjects { All = { ["notes"] = [] } }, "files that are not backups");

        void Refused(MemoryObjects storage, string words) => Assert.Contains(
            words,
            Assert.Throws<BackupException>(() => BackupWriter.Open(storage, _cluster.Ring.Cluster, "x", followed.AddSeconds(-1)))
                .Message,
            StringComparison.Ordinal);
    }
}
