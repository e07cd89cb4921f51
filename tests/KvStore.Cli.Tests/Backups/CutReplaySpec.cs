using System.Text;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Backups.Restore;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Upgrade.Rings;

namespace KvStore.Cli.Backups;

/// <summary>Follows three disks into an archive in memory, and reads what a restore to each time would send.</summary>
public sealed class CutReplaySpec : IAsyncLifetime, IDisposable
{
    private static readonly RestoreSelection All = new([], new HashSet<Key>(), []);

    private readonly DiskCluster _cluster = new(3);
    private readonly BackupWriter _writer;
    private readonly ArchiveFollower _follower;
    private uint _writes;

    public CutReplaySpec()
    {
        Decide(_cluster.Ring.Next(), _cluster.Nodes);
        var source = new LocalSource(
            () => [.. _cluster.Nodes.Where(node => !node.IsAway).Select(node => node.Id)],
            id => Task.FromResult(_cluster.Nodes.First(node => node.Id == id).Checkpoints), _ => RealFileSystem.Instance);
        _writer = BackupWriter.Open(DiskCluster.FolderPath, _cluster.Ring.Cluster, _cluster.Disk);
        _follower = new ArchiveFollower(
            source, _writer, new FollowOptions(new BackupOptions(_cluster.Time)) { EventsIn = LogEvents.In }, LogEvents.RingIn);
    }

    public async Task InitializeAsync()
    {
        Put("a", "base");
        await Round();
        await Round();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _writer.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task A_time_has_the_writes_and_the_ring_before_it_even_if_a_later_base_exists()
    {
        var first = Put("a", "log");
        var second = Put("b", "log");
        Assert.Null(RingSteps.ChangeBucket(_cluster.Ring, new BucketChange.Empty(BucketName.Default), out var emptied));
        Decide(emptied!, _cluster.Nodes[2]);
        _cluster.Time.Advance(TimeSpan.FromDays(1));
        await Round();
        await Round();

        Assert.Equal(2, _writer.Folder.Names().Count);
        var flush = Assert.Single(_writer.Catalog.Events);
        Assert.Equal(("flush", "default"), (flush.Kind, flush.Name));
        Assert.Equal("a=base", Read(await Replay(first)).Keys);
        Assert.Equal("a=log", Read(await Replay(second)).Keys);
        Assert.Equal("a=log b=log", Read(await Replay(flush.Time)).Keys);
        Assert.Equal("", Read(await Replay(flush.Time.AddSeconds(1))).Keys);
    }

    [Fact]
    public async Task A_log_larger_than_memory_is_replayed_to_files_and_may_then_be_pruned()
    {
        for (var i = 0; i < 8; i++) Put("a", new string('x', 70_000));
        Put("a", "last");
        var now = _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Put("expired before", "", expiresAt: now);
        Put("expired since", "", expiresAt: now + 60_000);
        var scratch = new MemoryFileSystem();
        var saved = await Replay(await Round(), scratch);
        Assert.InRange(scratch.List("/scratch/0").Count(CheckpointStore.IsTable), 8, 10);
        Assert.Throws<StoreLockedException>(() => _cluster.Disk.Lock(_writer.Folder.ManifestPath(saved.Leases[0].Name)));
        foreach (var chunk in _writer.Catalog.Chunks) Delete(chunk);
        _cluster.Time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(("a=last", 1L, true), Read(saved));
    }

    [Fact]
    public async Task A_full_scratch_directory_fails_the_replay_and_never_shortens_it()
    {
        var random = new Random(1);
        for (var i = 0; i < 3; i++) Put("a", random.GetHexString(70_000));
        Put("a", "last");
        var time = await Round();
        var outcomes = new SortedSet<string>(StringComparer.Ordinal);
        for (var capacity = 50_000; capacity < 2_000_000; capacity += capacity / 4)
        {
            try
            {
                var replay = Replay(time, new MemoryFileSystem { CapacityBytes = capacity });
                outcomes.Add($"{Read(await replay.WaitAsync(HangGuard.Timeout))}");
            }
            catch (DiskFullException)
            {
                outcomes.Add("full");
            }
        }
        Assert.Equal("(a=last, 0, True) full", string.Join(' ', outcomes));
    }

    [Fact]
    public async Task A_node_that_is_damaged_or_incomplete_at_the_cut_does_not_count()
    {
        Put("a", "log");
        var complete = await Round();
        Delete(_writer.Catalog.Chunks.First(chunk => chunk.Run == _writer.Catalog.OpenRunOf(_cluster.Nodes[0].Id)!.Id));
        _cluster.Nodes[1].Data.Store.Put(
            DataKeys.Meta(DiskCluster.Partition), ReplicaMetaCodec.Write(ReplicaMeta.New with { IsWhole = false }));
        var incomplete = await Round();
        Assert.Equal(("a=log", 0L, true), Read(await Replay(complete)));
        Assert.Equal(("a=log", 0L, false), Read(await Replay(incomplete)));

        _cluster.Nodes[0].IsAway = _cluster.Nodes[1].IsAway = true;
        var alone = await Round();
        var refusal = await Assert.ThrowsAsync<BackupException>(() => Replay(alone));
        Assert.Contains($"time is {ExactTime.Text(incomplete)}. --accept-risk", refusal.Message, StringComparison.Ordinal);
        Assert.Single(ChosenCut.Of(_writer.Folder, _writer.Catalog, alone, acceptsRisk: true).Plan.Nodes);
    }

    [Fact]
    public async Task Keys_under_an_image_marker_are_not_merged_and_do_not_count_as_a_copy()
    {
        Put("deleted", "stale");
        var deleted = DataKeys.State(DiskCluster.Partition, new BucketKey(BucketName.Default, Key.Of("deleted")));
        _cluster.Nodes[0].Data.Store.Delete(deleted);
        _cluster.Nodes[1].Data.Store.Delete(deleted);
        var unmarked = Tick();
        Tick();
        _cluster.Nodes[2].Data.Store.Put(DataKeys.Image(DiskCluster.Partition), [1]);
        var marked = await Round();
        Assert.Equal(("a=base deleted=stale", 0L, true), Read(await Replay(unmarked)));
        Assert.Equal(("a=base", 0L, true), Read(await Replay(marked)));
        Assert.DoesNotContain(DiskCluster.Partition.Value, _cluster.Nodes[2].Checkpoints.Log.Seal(1).WholePartitions);
        var states = _writer.Catalog.OpenRunOf(_cluster.Nodes[2].Id)!.States;
        Assert.DoesNotContain(DiskCluster.Partition.Value, states[^1].Whole.Members());
    }

    private void Delete(LogChunk chunk) => _cluster.Disk.Delete($"{_writer.Folder.Path}/{chunk.Name}");

    private DateTimeOffset Tick()
    {
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        return _cluster.Time.GetUtcNow();
    }

    private async Task<DateTimeOffset> Round()
    {
        var time = Tick();
        await _follower.Step(CancellationToken.None);
        await _follower.Background;
        return time;
    }

    private DateTimeOffset Put(string key, string value, long expiresAt = 0)
    {
        var time = Tick();
        var dot = new Dot(new Incarnation(_cluster.Nodes[0].Id, 1), ++_writes);
        var state = SiblingSet.Empty.Update(
            VersionVector.Empty, Sibling.OfValue(dot, Encoding.UTF8.GetBytes(value)).With(default, default, expiresAt));
        var name = DataKeys.State(DiskCluster.Partition, new BucketKey(BucketName.Default, Key.Of(key)));
        var bytes = new byte[SiblingSetCodec.MaxSize(state)];
        foreach (var node in _cluster.Nodes) node.Data.Store.Put(name, bytes.AsSpan(0, SiblingSetCodec.Write(bytes, state)));
        return time;
    }

    /// <summary>Stores a ring as a node's journal does.</summary>
    private void Decide(Ring ring, params DiskCluster.Node[] nodes)
    {
        Tick();
        _cluster.Ring = ring;
        foreach (var node in nodes)
        {
            var batch = new WriteBatch();
            StoredRings.Append(node.Data.Store, ring, batch);
            node.Data.Store.Write(batch).ThrowIfRefused();
        }
    }

    private Task<SavedCluster> Replay(DateTimeOffset time, MemoryFileSystem? scratch = null) => CutReplay.Run(
        _writer.Folder, ChosenCut.Of(_writer.Folder, _writer.Catalog, time),
        new ReplayOptions(scratch ?? new MemoryFileSystem(), "/scratch") { MaxMemtableBytes = 64 << 10 }, CancellationToken.None);

    private (string Keys, long Expired, bool IsSure) Read(SavedCluster replayed)
    {
        using var saved = replayed;
        using var backup = new MergedBackup(saved, All, _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var part = new BackupPart(DiskCluster.Partition, saved.Manifest.Ring.Buckets.Find(BucketName.Default)!);
        var survey = new BackupSurvey(backup, All);
        survey.Add(part, CancellationToken.None);
        var keys = backup.Read(part).Keys.Select(key => $"{key.Key}={Encoding.UTF8.GetString(key.Values[0].Bytes.Span)}");
        return (string.Join(' ', keys), survey.Expired, saved.Manifest.Doubts.Count == 0);
    }
}
